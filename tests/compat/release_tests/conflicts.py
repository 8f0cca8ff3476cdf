"""The tests of earlier releases that are expected to fail, because a later release decided otherwise.

Add a test only if it expects a result that the changelog corrects, or if the releases contradict each other.
If programs can notice a contradiction, docs/reference/releases.md must say how to get each behaviour.
"""

from pathlib import Path

_EARLY = Path(__file__).with_name("80f80da.txt").read_text("utf-8").splitlines()[1:]

# The releases whose tests fail, the reason, and a part of each test's id.
CONFLICTS = [
    (
        ["904c78c"],
        "A dataclass with aliases that fails validation in the worker no longer runs with its defaults.",
        ["test_an_aliased_value_that_fails_validation_is_still_sent_with_a_warning"],
    ),
    (
        ["74df03b"],
        "The greeting's button leaves a fresh post in place, and a test looks for it at the end of the chat.",
        ["test_five_people_play_for_five_weeks_without_typing_a_command[chosen time]"],
    ),
    (
        ["74df03b"],
        "Two refusals stopped programs of 0.7.0: a handler with further parameters, and ssl_keyfile alone.",
        [
            "test_worker_rejects_a_handler_that_takes_other_arguments",
            "test_an_unusable_file_is_named_in_the_error",
        ],
    ),
    (
        ["74df03b"],
        "A test counts all log records, and its repeat of 100 ms now gets the warning about seconds.",
        ["test_corrupt_repeat_is_logged_once_and_does_not_affect_the_others"],
    ),
    (
        ["74df03b"],
        "A test finds a child process's private copy of its task through gc, and reads an option of the worker.",
        ["test_a_child_has_the_options_of_its_task"],
    ),
    (
        ["d5ff041", "74df03b", "1fb591d"],
        "A test lists the Lua scripts, and later releases have more of them.",
        ["test_every_script_has_a_calling_method"],
    ),
    (
        ["fe328bc", "904c78c"],
        "Wording: the advice for a failing task leads to its errors, and that for a missing worker wraps.",
        ["test_the_first_page_and_stats_report_the_same_problems_with_working_links"],
    ),
    (
        ["3a2e30e"],
        "An outbox row is deleted when its job ends, instead of 30 seconds after it is sent.",
        ["test_after_a_night_sent_rows_are_only_deleted_and_unsent_ones_run"],
    ),
    (
        ["e6a0543"],
        "The test helpers fail a job with an unknown task, instead of leaving it to wait.",
        [
            "test_job_that_no_worker_can_run_dies_with_the_reason",
            "test_job_waits_uncharged_at_the_head_of_its_lane",
            "test_worker_does_not_apply_its_own_attempt_limit",
            "test_backend_follows_the_contract_of_the_tasks_framework",
        ],
    ),
    (
        ["71dd5f3"],
        "A job with one attempt runs at most once, unless the worker has rerun_interrupted=True.",
        [
            "test_a_job_that_outlasts_the_grace_period_is_released",
            "test_only_the_crashing_job_dies[1-2]",
            "test_a_suspect_waits_for_the_other_workers",
            "test_a_suspect_that_cannot_run_alone",
            "test_an_interrupted_job_is_released_and_its_token_fenced",
        ],
    ),
    (
        ["71dd5f3"],
        "A task converts its arguments, unless it has strict=True.",
        ["test_a_value_that_would_change_is_refused", "test_any_value_at_all_arrives_equal"],
    ),
    (
        ["80f80da", "2272a5b"],
        "An expired lease costs one of several attempts only if the job ran alone.",
        ["test_lapsed_leases_count_towards_the_attempts", "test_a_job_whose_leases_lapsed_too_often"],
    ),
    (
        ["80f80da", "2272a5b"],
        "A stopping worker releases its unfinished and prefetched jobs.",
        [
            "test_a_job_that_does_not_finish_in_its_grace",
            "test_what_was_taken_ahead_is_settled",
            "test_one_slow_lane_holds_up_no_other",
        ],
    ),
    (
        ["2272a5b"],
        "The on_death policy applies to a cancelled child.",
        ["test_a_cancelled_child_is_not_begun_anew"],
    ),
    (
        ["2272a5b"],
        "Jobs have more keys and fields, and some keys of a flow outlive its parent until they expire.",
        [
            "test_a_flow_in_one_queue",
            "test_a_parent_waits_for_all_its_children",
            "test_a_parent_in_another_queue_hears",
            "test_the_children_of_a_removed_parent",
            "test_a_flow_of_echomqs_is_served_here",
            "test_after_any_operations_the_books_are_right",
        ],
    ),
    (
        ["80f80da", "2272a5b"],
        "The --json output of `emq lanes` and `emq repeats` has more keys.",
        ["test_lanes_are_listed_the_deepest_first", "test_repeats_are_listed_with_their_schedule"],
    ),
    (["2272a5b"], "Old names work without a DeprecationWarning.", ["test_deprecated.py"]),
    (
        ["80f80da", "2272a5b"],
        "emq exports more names, and defines some in other modules.",
        [
            "test_there_are_few_names_to_learn",
            "test_what_servers_and_operators_need_is_not_imported",
            "test_names_that_come_later_are_those_of_their_modules",
            "test_a_name_that_is_none_is_an_attribute_error",
        ],
    ),
    (
        ["80f80da", "2272a5b"],
        "Calls that used to raise now work: plain functions as tasks, and text in emq.group.",
        ["test_functions_that_cannot_be_tasks_are_refused", "test_numbers_make_groups_that_never_meet"],
    ),
    (
        ["80f80da"],
        "Version 0.1.0 changed completed markers, wake tokens, refusals, handler results and the command's module.",
        _EARLY,
    ),
]

# One test of each release runs a Django project's tests in a second pytest. Only these are left out of that run,
# so that its other tests still count.
DJANGO_PROJECT_CONFLICTS = {
    "test_backend.py::test_a_task_that_returns_after_its_timeout_does_not_signal_success": (
        "Django's task_finished is sent after a timeout too."
    ),
}

# The lines of the previous release's game flows that may fail, as {reason: {file: [line]}}. List a line only
# if it checks wording, the absence of a new button, an internal name, or a result that the changelog corrects.
OUTDATED_LINES = {
    "904c78c": {
        "An internal name: a helper imports the class of PostgreSQL's connections.": {
            "../support/statements.py": [14]
        },
        "A flow lists the keyboards, and leaving yesterday's puzzle has a new one.": {
            "test_narrow_chat.py": [124]
        },
    }
}


def reason_for(release, test):
    """Return why a test of a release is expected to fail, or ``None``."""
    for releases, reason, parts in CONFLICTS:
        if release in releases and any(part in test for part in parts):
            return reason
    return None
