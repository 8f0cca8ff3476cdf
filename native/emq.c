/* EMQ.EXTEND and EMQ.EXTENDS: native versions of lua/extend_lock.lua and lua/extend_locks.lua.
 *
 *   EMQ.EXTEND  2 <active> <row>  <id> <token> <lease_ms>
 *       1           the lease now ends at now + lease
 *       -1          the job has no row
 *       EMQSTALE    a later claim holds the job
 *       EMQIDLE     the job is not active: it was reaped, or is scheduled or dead
 *   EMQ.EXTENDS 2 <active> <base> <lease_ms>[@<clock>] [<id> <token> ...]
 *       [id ...]    the ids not extended, in input order and including repeats
 *       Leases count from now, or from <clock>, an earlier reading of the server's clock that several calls share.
 *
 * Both can also reply ERR (wrong number of arguments), EMQARG (invalid keys or lease), NOPERM or WRONGTYPE, and then
 * write nothing. They write with ZADD and HSET, so replication, the append-only file, keyspace events and WATCH work as
 * usual, even on a replica without the module. Scripts cannot call them.
 *
 * The scripts are the reference. tests/emq/native/test_parity.py allows the commands to differ only in these ways:
 *   - They set `lease_epoch` in each extended job's row to the server's run_id. The caller must therefore be allowed to
 *     write that row, and a change of the field causes an `hset` event.
 *   - The caller needs permission for these two commands, and not for the commands that the scripts use. The client
 *     also needs TIME when it splits an extension into several calls.
 *   - A wrong number of arguments is ERR. The scripts reply EMQARG, or ignore a single lease's extra arguments.
 *   - In a cluster, a <base> without a complete hash tag is EMQARG, where the server itself stops the script.
 *   - They keep a TTL on <active>, which the scripts remove.
 *   - A read-only server refuses every call, and not only one that would write.
 *
 * The module loads in Redis 7.0 and Valkey 8, or later. It uses no server header and no library: it looks up the
 * module API by name at load time, so one build works with any of these servers and any libc.
 */

#include <stddef.h>
#include <stdint.h>

/* ---- The module API ---------------------------------------------------------------------------------------- */

/* A context's first field is the function that looks up the other API functions. */
typedef struct {
    int (*get_api)(const char *name, void *target);
} Ctx;

typedef struct String String;
typedef struct Key Key;
typedef struct Reply Reply;
typedef struct User User;
typedef struct Info Info;
typedef struct Command Command;
typedef int Handler(Ctx *, String **, int);

enum { OK = 0, ERR = 1 };
enum { API_VERSION = 1, MODULE_VERSION = 1 };
enum { OPEN_READ = 1 << 0, OPEN_WRITE = 1 << 1 };
enum { NOTIFY_HASH = 1 << 6 };
enum { TYPE_EMPTY = 0, TYPE_HASH = 3, TYPE_ZSET = 5 };
enum { REPLY_INTEGER = 2 };
enum { IN_CLUSTER = 1 << 5 };
enum { MAY_READ = 1 << 4, MAY_UPDATE = 1 << 5 }; /* ACCESS and UPDATE in key specs */
enum { DENIED_KEY = 2 };
/* The module has no data type and keeps no state about keys. A replica may therefore load a new data set beside the old
 * one, and Valkey 9 may migrate slots atomically. */
enum { HANDLES_ASYNC_LOADING = 1 << 2, HANDLES_SLOT_MIGRATION = 1 << 5 };

#define SERVER_API(F)                                                                   \
    F(void, Log, (Ctx *, const char *level, const char *format, ...))                   \
    F(void, SetModuleAttribs, (Ctx *, const char *name, int version, int api))          \
    F(int, IsModuleNameBusy, (const char *name))                                        \
    F(void, SetModuleOptions, (Ctx *, int options))                                     \
    F(int, CreateCommand, (Ctx *, const char *, Handler *, const char *, int, int, int))\
    F(int, GetContextFlags, (Ctx *))                                                    \
    F(long long, Milliseconds, (void))                                                  \
    F(Info *, GetServerInfo, (Ctx *, const char *section))                              \
    F(const char *, ServerInfoGetFieldC, (Info *, const char *field))                   \
    F(void, FreeServerInfo, (Ctx *, Info *))                                            \
    F(unsigned long long, GetClientId, (Ctx *))                                         \
    F(String *, GetClientUserNameById, (Ctx *, uint64_t id))                            \
    F(User *, GetModuleUserFromUserName, (String *name))                                \
    F(void, FreeModuleUser, (User *))                                                   \
    F(int, ACLCheckKeyPermissions, (User *, String *key, int flags))                    \
    F(void, ACLAddLogEntry, (Ctx *, User *, String *object, int reason))                \
    F(void *, Alloc, (size_t))                                                          \
    F(void, Free, (void *))                                                             \
    F(String *, CreateString, (Ctx *, const char *, size_t))                            \
    F(String *, CreateStringFromLongLong, (Ctx *, long long))                           \
    F(void, FreeString, (Ctx *, String *))                                              \
    F(const char *, StringPtrLen, (const String *, size_t *length))                     \
    F(Key *, OpenKey, (Ctx *, String *name, int mode))                                  \
    F(void, CloseKey, (Key *))                                                          \
    F(int, KeyType, (Key *))                                                            \
    F(int, HashGet, (Key *, int flags, ...))                                            \
    F(int, HashSet, (Key *, int flags, ...))                                            \
    F(int, Replicate, (Ctx *, const char *command, const char *format, ...))            \
    F(int, NotifyKeyspaceEvent, (Ctx *, int type, const char *event, String *key))      \
    F(int, ZsetScore, (Key *, String *member, double *score))                           \
    F(Reply *, Call, (Ctx *, const char *command, const char *format, ...))             \
    F(int, CallReplyType, (Reply *))                                                    \
    F(void, FreeCallReply, (Reply *))                                                   \
    F(int, ReplyWithCallReply, (Ctx *, Reply *))                                        \
    F(int, ReplyWithError, (Ctx *, const char *))                                       \
    F(int, ReplyWithLongLong, (Ctx *, long long))                                       \
    F(int, ReplyWithArray, (Ctx *, long length))                                        \
    F(int, ReplyWithString, (Ctx *, String *))

/* Only newer servers have these functions. On older servers, the pointers are null. */
#define NEWER_API(F)                                                                    \
    F(long long, CachedMicroseconds, (void))                                            \
    F(Command *, GetCommand, (Ctx *, const char *name))                                 \
    F(int, SetCommandACLCategories, (Command *, const char *categories))

#define DECLARE(result, name, arguments) static result(*name) arguments;
SERVER_API(DECLARE)
NEWER_API(DECLARE)

/* Look up the API. Return the name of the first required function that the server lacks, or null. */
static const char *find_api(Ctx *ctx) {
    const char *missing = 0;
#define TRY(result, name, arguments) \
    if (ctx->get_api("RedisModule_" #name, (void *)&name) != OK) name = 0;
#define FIND(result, name, arguments) \
    TRY(result, name, arguments) if (!name && !missing) missing = #name;
    SERVER_API(FIND)
    NEWER_API(TRY)
    return missing;
}

/* ---- Text --------------------------------------------------------------------------------------------------- */

typedef struct {
    const char *at;
    size_t length;
} Text;

static Text text_of(const String *string) {
    Text text;
    text.at = StringPtrLen(string, &text.length);
    return text;
}

static Text text(const char *words) {
    Text text = {words, 0};
    while (words[text.length]) text.length++;
    return text;
}

static int text_equal(Text one, Text other) {
    if (one.length != other.length) return 0;
    for (size_t at = 0; at < one.length; at++)
        if (one.at[at] != other.at[at]) return 0;
    return 1;
}

/* Return whether `whole` is `head` followed by `tail`. */
static int is_concat(Text whole, Text head, Text tail) {
    if (whole.length != head.length + tail.length) return 0;
    Text front = {whole.at, head.length}, back = {whole.at + head.length, tail.length};
    return text_equal(front, head) && text_equal(back, tail);
}

static char *append(char *to, Text words) {
    for (size_t at = 0; at < words.length; at++) to[at] = words.at[at];
    return to + words.length;
}

/* Parse a number as the scripts do: 1 to 15 digits, without a leading zero. Return 0 for any other text. */
static long long parse_positive(Text digits) {
    long long number = 0;
    if (digits.length == 0 || digits.length > 15 || digits.at[0] == '0') return 0;
    for (size_t at = 0; at < digits.length; at++) {
        if (digits.at[at] < '0' || digits.at[at] > '9') return 0;
        number = number * 10 + (digits.at[at] - '0');
    }
    return number;
}

/* Return the time that TIME reports: the cached command time, or the real clock on Redis 7.0. */
static long long now_ms(void) {
    return CachedMicroseconds ? CachedMicroseconds() / 1000 : Milliseconds();
}

/* Return the deadline for "ms", counted from now, or "ms@clock", counted from an earlier reading of the clock. Return 0
 * if the text is malformed. */
static long long deadline_of(Text lease) {
    size_t at = 0;
    while (at < lease.length && lease.at[at] != '@') at++;
    Text ms = {lease.at, at};
    long long clock = now_ms();
    if (at < lease.length) {
        Text reading = {lease.at + at + 1, lease.length - at - 1};
        clock = parse_positive(reading);
    }
    return parse_positive(ms) && clock ? clock + parse_positive(ms) : 0;
}

/* Return whether `base` has a complete, non-empty hash tag, so that all keys that begin with it share a slot. */
static int has_closed_tag(Text base) {
    size_t open = 0;
    while (open < base.length && base.at[open] != '{') open++;
    size_t close = open + 1;
    while (close < base.length && base.at[close] != '}') close++;
    return close < base.length && close > open + 1;
}

/* ---- One extension ------------------------------------------------------------------------------------------ */

/* Created when the module is loaded, and never changed. */
static String *epoch; /* this server's run_id */
static String *epoch_field;
static String *attempts_field;

typedef enum { GONE, STALE, IDLE, LIVE } Verdict;

typedef struct {
    String *id, *token; /* borrowed from the command's arguments */
    String *row;        /* owned; null until check_jobs builds the key name */
    Verdict verdict;
    int stamped;   /* the row's lease_epoch field already equals `epoch` */
    int read_only; /* the caller may not write the row */
} Job;

typedef struct {
    Ctx *ctx;
    Text base;
    String *active;
    long long deadline; /* the new deadline of every lease, in server ms; 0 if the lease argument is malformed */
    Job *jobs;
    long count;
} Batch;

/* Reply with an error and return 0, which means failure to callers in this file and OK to the server. */
static int refuse(Ctx *ctx, const char *message) {
    ReplyWithError(ctx, message);
    return 0;
}

/* Return the calling user, whose permissions apply to each row. If this returns null, the command is refused. The
 * lookup is by client id, because before Valkey 8.1 the API for the current user's name may dereference a null user. */
static User *find_caller(Ctx *ctx) {
    unsigned long long client = GetClientId(ctx);
    String *name = client ? GetClientUserNameById(ctx, client) : 0;
    if (!name) return 0;
    User *user = GetModuleUserFromUserName(name);
    FreeString(ctx, name);
    return user;
}

static int is_allowed(User *caller, String *row, int flags) {
    return ACLCheckKeyPermissions(caller, row, flags) == OK;
}

static int deny(Ctx *ctx, User *caller, String *row, const char *message) {
    ACLAddLogEntry(ctx, caller, row, DENIED_KEY);
    return refuse(ctx, message);
}

/* Set a job's verdict. Like the scripts, check that its row exists, that its token is current and that it is active, in
 * that order. Return 0 if its key has the wrong type. */
static int check_job(Ctx *ctx, Job *job, Key *leases) {
    Key *row = OpenKey(ctx, job->row, OPEN_READ);
    int type = KeyType(row);
    job->verdict = GONE;
    if (type == TYPE_HASH) {
        String *attempts = 0, *stamp = 0;
        double deadline;
        HashGet(row, 0, attempts_field, &attempts, epoch_field, &stamp, (void *)0);
        if (attempts) {
            if (!text_equal(text_of(attempts), text_of(job->token)))
                job->verdict = STALE;
            else if (!leases || ZsetScore(leases, job->id, &deadline) != OK)
                job->verdict = IDLE;
            else
                job->verdict = LIVE;
            FreeString(0, attempts);
        }
        if (stamp) {
            job->stamped = text_equal(text_of(stamp), text_of(epoch));
            FreeString(0, stamp);
        }
    }
    if (row) CloseKey(row);
    return type == TYPE_HASH || type == TYPE_EMPTY;
}

/* Set every job's verdict, without writing. Return 0 after replying with an error. */
static int check_jobs(const Batch *batch, User *caller) {
    static const char wrong_type[] = "WRONGTYPE Operation against a key holding the wrong kind of value";
    Ctx *ctx = batch->ctx;
    size_t longest = 0;
    for (long at = 0; at < batch->count; at++) {
        size_t length = text_of(batch->jobs[at].id).length;
        longest = length > longest ? length : longest;
    }
    char *name = Alloc(batch->base.length + 4 + longest);
    char *name_id = append(append(name, batch->base), text("job:"));
    Key *leases = OpenKey(ctx, batch->active, OPEN_READ);
    int type = KeyType(leases);
    int ok = type == TYPE_ZSET || type == TYPE_EMPTY || refuse(ctx, wrong_type);
    for (long at = 0; ok && at < batch->count; at++) {
        Job *job = &batch->jobs[at];
        job->row = CreateString(0, name, (size_t)(append(name_id, text_of(job->id)) - name));
        job->read_only = !is_allowed(caller, job->row, MAY_READ | MAY_UPDATE);
        if (job->read_only && !is_allowed(caller, job->row, MAY_READ))
            ok = deny(ctx, caller, job->row, "NOPERM this user may not read a job's row");
        else if (!check_job(ctx, job, leases))
            ok = refuse(ctx, wrong_type);
    }
    if (leases) CloseKey(leases);
    Free(name);
    return ok;
}

/* Return whether the caller may write the row of every job whose lease will be extended. If not, reply with NOPERM. */
static int check_write_access(const Batch *batch, User *caller) {
    for (long at = 0; at < batch->count; at++) {
        Job *job = &batch->jobs[at];
        if (job->verdict == LIVE && job->read_only)
            return deny(batch->ctx, caller, job->row, "NOPERM this user may not write a job's row");
    }
    return 1;
}

/* Return 1 if the ZADD succeeded. Otherwise reply with its error and return 0. The ZADD is the command's first write,
 * so a failure changes nothing. */
static int check_write_reply(Ctx *ctx, Reply *reply) {
    if (!reply) return refuse(ctx, "ERR the server did not take the write");
    int ok = CallReplyType(reply) == REPLY_INTEGER;
    if (!ok) ReplyWithCallReply(ctx, reply);
    FreeCallReply(reply);
    return ok;
}

/* Store the epoch (this server's run_id) in a job's row. This has the effect of HSET without the overhead of running a
 * command. The caller has checked that the row is a hash. */
static void stamp_row(Ctx *ctx, String *name) {
    Key *row = OpenKey(ctx, name, OPEN_WRITE);
    HashSet(row, 0, epoch_field, epoch, (void *)0);
    CloseKey(row);
    Replicate(ctx, "HSET", "sss", name, epoch_field, epoch);
    NotifyKeyspaceEvent(ctx, NOTIFY_HASH, "hset", name);
}

/* Set the same new deadline on every job whose verdict is LIVE. The change is propagated as a plain ZADD and HSETs, so
 * the append-only file, replicas, keyspace events and WATCH work without this module. */
static int extend_live(const Batch *batch, String *deadline) {
    Ctx *ctx = batch->ctx;
    String **words = Alloc(((size_t)batch->count * 2 + 1) * sizeof *words);
    size_t used = 0;
    words[used++] = batch->active;
    for (long at = 0; at < batch->count; at++) {
        if (batch->jobs[at].verdict != LIVE) continue;
        words[used++] = deadline;
        words[used++] = batch->jobs[at].id;
    }
    int ok = used == 1 || check_write_reply(ctx, Call(ctx, "ZADD", "!v", words, used));
    for (long at = 0; ok && at < batch->count; at++) {
        Job *job = &batch->jobs[at];
        if (job->verdict != LIVE || job->stamped) continue;
        stamp_row(ctx, job->row);
    }
    Free(words);
    return ok;
}

/* Check the jobs, then extend their leases. Return 1 if every job has a verdict, or 0 after an error reply with no
 * writes. */
static int extend(const Batch *batch) {
    User *caller = find_caller(batch->ctx);
    if (!caller) return refuse(batch->ctx, "NOPERM the user of this connection is not known");
    String *deadline = CreateStringFromLongLong(0, batch->deadline);
    int ok = check_jobs(batch, caller) && check_write_access(batch, caller) && extend_live(batch, deadline);
    FreeString(0, deadline);
    for (long at = 0; at < batch->count; at++)
        if (batch->jobs[at].row) FreeString(0, batch->jobs[at].row);
    FreeModuleUser(caller);
    return ok;
}

/* ---- The commands ------------------------------------------------------------------------------------------- */

/* Return whether the job rows are in the same cluster slot as the base key. If not, reply with an error. */
static int shares_slot(const Batch *batch) {
    if (!(GetContextFlags(batch->ctx) & IN_CLUSTER) || has_closed_tag(batch->base)) return 1;
    return refuse(batch->ctx, "EMQARG in a cluster the base must have a closed hash tag, like emq:{q}:");
}

static int extend_one(Ctx *ctx, String **argv, int argc) {
    if (argc != 7) return refuse(ctx, "ERR EMQ.EXTEND wrong number of arguments");
    Text active = text_of(argv[2]), row = text_of(argv[3]), id = text_of(argv[4]), suffix = text("active");
    size_t stem = active.length > suffix.length ? active.length - suffix.length : 0;
    Text base = {active.at, stem}, left = {row.at, row.length > id.length ? row.length - id.length : 0};
    if (!text_equal(text_of(argv[1]), text("2")) || !is_concat(active, base, suffix) ||
        !is_concat(left, base, text("job:")) || !is_concat(row, left, id))
        return refuse(ctx, "EMQARG EMQ.EXTEND takes 2 keys: a queue's active set and the job's row there");
    Job job = {argv[4], argv[5], 0, GONE, 0, 0};
    long long lease_ms = parse_positive(text_of(argv[6]));
    Batch batch = {ctx, base, argv[2], lease_ms ? now_ms() + lease_ms : 0, &job, 1};
    if (batch.deadline == 0) return refuse(ctx, "EMQARG a lease must be a whole number of ms above 0");
    if (!shares_slot(&batch) || !extend(&batch)) return OK;
    switch (job.verdict) {
        case GONE: return ReplyWithLongLong(ctx, -1);
        case STALE: return ReplyWithError(ctx, "EMQSTALE a later claim holds the job");
        case IDLE: return ReplyWithError(ctx, "EMQIDLE the job is not in flight");
        default: return ReplyWithLongLong(ctx, 1);
    }
}

static int extend_many(Ctx *ctx, String **argv, int argc) {
    /* argc must be odd: the command name, the key count, two keys and the lease, followed by (id, token) pairs. */
    if (argc < 5 || argc % 2 == 0) return refuse(ctx, "ERR EMQ.EXTENDS wrong number of arguments");
    Batch batch = {ctx, text_of(argv[3]), argv[2], deadline_of(text_of(argv[4])), 0, (argc - 5) / 2};
    if (!text_equal(text_of(argv[1]), text("2")) || !is_concat(text_of(argv[2]), batch.base, text("active")))
        return refuse(ctx, "EMQARG EMQ.EXTENDS takes 2 keys: a queue's active set and its base");
    if (batch.deadline == 0) return refuse(ctx, "EMQARG a lease must be a whole number of ms above 0");
    if (!shares_slot(&batch)) return OK;
    if (batch.count == 0) return ReplyWithArray(ctx, 0);
    batch.jobs = Alloc((size_t)batch.count * sizeof *batch.jobs);
    for (long at = 0; at < batch.count; at++) {
        Job job = {argv[5 + 2 * at], argv[6 + 2 * at], 0, GONE, 0, 0};
        batch.jobs[at] = job;
    }
    if (extend(&batch)) {
        long failed = 0;
        for (long at = 0; at < batch.count; at++) failed += batch.jobs[at].verdict != LIVE;
        ReplyWithArray(ctx, failed);
        for (long at = 0; at < batch.count; at++)
            if (batch.jobs[at].verdict != LIVE) ReplyWithString(ctx, batch.jobs[at].id);
    }
    Free(batch.jobs);
    return OK;
}

/* ---- Loading ------------------------------------------------------------------------------------------------ */

/* Register a command. The flags include "deny-script", because a script can run the Lua version of the command instead.
 * They omit "deny-oom", so that a full server still extends leases, as the scripts do. The keys are always arguments 2
 * and 3, so clients can route the command directly. */
static int add_command(Ctx *ctx, const char *name, Handler *handler, const char *flags) {
    if (CreateCommand(ctx, name, handler, flags, 2, 3, 1) != OK) return ERR;
    if (GetCommand && SetCommandACLCategories) return SetCommandACLCategories(GetCommand(ctx, name), "write");
    return OK;
}

static String *run_id(Ctx *ctx) {
    Info *info = GetServerInfo(ctx, "server");
    const char *found = info ? ServerInfoGetFieldC(info, "run_id") : 0;
    String *id = found ? CreateString(0, found, text(found).length) : 0;
    if (info) FreeServerInfo(ctx, info);
    return id;
}

__attribute__((visibility("default"))) int RedisModule_OnUnload(Ctx *ctx) {
    (void)ctx;
    if (epoch) FreeString(0, epoch);
    if (epoch_field) FreeString(0, epoch_field);
    if (attempts_field) FreeString(0, attempts_field);
    epoch = epoch_field = attempts_field = 0;
    return OK;
}

__attribute__((visibility("default"))) int RedisModule_OnLoad(Ctx *ctx, String **argv, int argc) {
    (void)argv;
    (void)argc;
    const char *missing = find_api(ctx);
    if (missing) {
        if (Log) Log(ctx, "warning", "emq needs Redis 7.0, Valkey 8 or later: this server has no %s", missing);
        return ERR;
    }
    if (IsModuleNameBusy("emq")) return ERR;
    SetModuleAttribs(ctx, "emq", MODULE_VERSION, API_VERSION);
    SetModuleOptions(ctx, HANDLES_ASYNC_LOADING | HANDLES_SLOT_MIGRATION);
    epoch = run_id(ctx);
    epoch_field = CreateString(0, "lease_epoch", 11);
    attempts_field = CreateString(0, "attempts", 8);
    if (epoch && add_command(ctx, "emq.extend", extend_one, "write fast deny-script") == OK &&
        add_command(ctx, "emq.extends", extend_many, "write deny-script") == OK)
        return OK;
    RedisModule_OnUnload(ctx);
    return ERR;
}
