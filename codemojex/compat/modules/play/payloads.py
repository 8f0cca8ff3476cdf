"""The import path ``codemojex.play.payloads``."""

from codemojex.play.admission.guesses import GuessJob, guess_job

__all__ = ["GuessJob", "guess_job"]
