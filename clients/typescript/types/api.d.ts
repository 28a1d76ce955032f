export type ClientOptions = {
    /**
     * The HTTP address of the proxy, or of your only Broker. Defaults to RUSTQUEUE_URL,
     * and then to http://127.0.0.1:4151.
     */
    url?: string | undefined;
    /**
     * Your user's token. Defaults to RUSTQUEUE_TOKEN.
     */
    token?: string | undefined;
    /**
     * The PEM certificates to trust for an https URL, instead of Node's. Defaults to
     * RUSTQUEUE_CA_FILE.
     */
    caFile?: string | undefined;
    /**
     * How long a call is retried before it fails. Defaults to 70 seconds.
     */
    timeoutMs?: number | undefined;
    /**
     * Where warnings and errors go. Defaults to the console.
     */
    logger?: Logger | undefined;
    /**
     * What operators see as the holder of this process's jobs. Defaults to the host and
     * the process ID.
     */
    name?: string | undefined;
};
export type Logger = {
    /**
     * Logs a failed attempt, a lost lease or an outage.
     */
    warn: (message: string) => void;
    /**
     * Logs a
     * job's last failure. Without it, `warn` does.
     */
    error?: ((message: string, fields: {
        jobId: string;
        jobTopic: string;
        jobAttempt: number;
    }) => void) | undefined;
};
export type Attributes = {
    /**
     * What a Channel's `max_running_per_key` counts the job under, such
     * as a customer's ID.
     */
    key?: string | number | bigint | undefined;
    /**
     * The W3C trace context to pass to its handler.
     * The Broker drops an invalid one.
     */
    traceparent?: string | readonly string[] | null | undefined;
};
/**
 * Your own name for a job. It's taken until the job is finished, and for at least the Topic's `unique_seconds`.
 * Meanwhile, a publish with that name stores nothing, and returns the first job's ID.
 */
export type UniqueId = string | number | bigint;
/**
 * A job's message ID, or its unique ID.
 */
export type JobName = string | {
    uniqueId: UniqueId;
};
export type CallOptions = {
    /**
     * Makes the call reject with the signal's reason. A request that has already
     * reached a Broker can still take effect.
     */
    signal?: AbortSignal | undefined;
};
export type RequestOptions = {
    /**
     * How long no worker gets the job. A negative delay means now.
     */
    delayMs?: number | undefined;
    /**
     * Is called before the publish returns, for
     * each job whose unique ID was already taken. `index` is its position in the input of `publishMany`, or 0.
     */
    onDuplicate?: ((id: string, index: number) => void) | undefined;
};
export type PublishManyOptions = Attributes & RequestOptions & CallOptions;
/**
 * With `replace`, the job is stored even if its `uniqueId` is taken, and the job that had it is cancelled.
 */
export type PublishOptions = PublishManyOptions & {
    uniqueId?: UniqueId | undefined;
    replace?: boolean | undefined;
};
export type TopicOptions<T> = {
    /**
     * Checks a decoded body, as a schema library's `parse` does. If it
     * throws, the job becomes a dead letter. Without it, any JSON passes for a `T`.
     */
    parse?: ((value: unknown) => T | Promise<T>) | undefined;
};
export type TopicPublishManyOptions<T> = Omit<PublishManyOptions, "key"> & {
    key?: Attributes["key"] | ((data: T) => Attributes["key"]);
    uniqueId?: (data: T) => UniqueId | undefined;
};
/**
 * A body for `publishMany` with a key, a trace context or a unique ID of its own.
 */
export type Message = Attributes & {
    body: string | Uint8Array;
    uniqueId?: UniqueId | undefined;
};
/**
 * What one Channel has done with a job, or with its latest copy if it was redriven.
 * - `waiting`, `deferred`, `in_flight`: It waits for a worker, waits for its delay or its next retry, or a worker has it.
 * - `finished`: It has run.
 * - `discarded`: It was emptied, purged or dropped, or it expired, before a worker finished it.
 * - `finished_or_discarded`: It is over, and the Broker has no record of whether it ran.
 * - `cancelled`: It was cancelled, although a worker that already had it may have completed it.
 * - `dead_letter`: It has failed.
 * - `letter_removed`: It has failed, and its dead letter was purged or consumed.
 * - `finished_or_letter`: It is over, and the Broker can no longer tell whether it failed.
 * - `skipped`: It was never meant for this Channel, which started later.
 */
export type JobState = "waiting" | "deferred" | "in_flight" | "finished" | "cancelled" | "dead_letter" | "letter_removed" | "finished_or_letter" | "skipped" | "discarded" | "finished_or_discarded";
/**
 * One job in one Channel, as plain data for `JSON.stringify`.
 */
export type JobDetails = {
    /**
     * The ID that its publish returned.
     */
    id: string;
    state: JobState;
    /**
     * How often it was delivered. It's 0 once it has finished.
     */
    attempts: number;
    publishedAt: Date | undefined;
    /**
     * When a deferred job is due.
     */
    dueAt: Date | undefined;
    /**
     * The last error of a dead letter, if your token may see it.
     */
    error: string | undefined;
};
/**
 * `channel` is where the jobs failed. If its dead-letter Topic has Channels of its own, `via` names the one whose
 * unfinished messages you mean.
 */
export type ChannelOptions = CallOptions & {
    channel: string;
    via?: string | undefined;
};
/**
 * `after` is the `next` of the page before. `limit` is the most jobs in the page, up to 1,000, and defaults to 100.
 */
export type FailedOptions = ChannelOptions & {
    after?: string | null | undefined;
    limit?: number | undefined;
};
/**
 * A dead letter.
 */
export type FailedJob = {
    /**
     * The ID that the job's publish returned.
     */
    id: string;
    /**
     * The ID of this failure. If the job fails again after a retry, it gets another.
     */
    deadLetterId: string;
    /**
     * When it became a dead letter.
     */
    failedAt: Date;
    /**
     * How often it was delivered, or 0 if the Broker no longer knows.
     */
    attempts: number;
    cause: "attempts" | "age" | "rejected" | "moved" | undefined;
    /**
     * The text of its last error, if there was one and your token may see it.
     */
    error: string | undefined;
    /**
     * The key that it was published with.
     */
    key: string | undefined;
    /**
     * The first MiB of its body.
     */
    body: Uint8Array;
    /**
     * The length of its whole body.
     */
    size: number;
};
/**
 * Some of a Channel's dead letters, the oldest first.
 */
export type FailedPage<J = FailedJob> = {
    /**
     * It can be short or empty although more pages follow.
     */
    jobs: J[];
    /**
     * Pass it as `after` to get the next page. The last one has none.
     */
    next: string | undefined;
    /**
     * How many dead letters the Channel has, on the Brokers that responded.
     */
    total: number;
    /**
     * Whether a Broker's dead letters are missing, for example because it's down.
     */
    partial: boolean;
    /**
     * Says which Brokers those are, and why.
     */
    missing: string[];
};
/**
 * A job's ID, a job that `failed` returned, or several of them.
 */
export type Chosen = string | {
    deadLetterId: string;
} | readonly (string | {
    deadLetterId: string;
})[];
/**
 * What a cancellation found.
 * - `cancelled`: The job won't be delivered again. A worker may already have started it.
 * - `finished`: It has already run, or was already cancelled.
 * - `discarded`: It was emptied, purged or dropped, or it expired, before a worker finished it.
 * - `finished_or_discarded`: It is over, and the Broker has no record of whether it ran.
 * - `skipped`: No Channel has it, so it won't run.
 * - `dead_letter`: It is a dead letter, so a redrive would still run it.
 * - `finished_or_letter`: It is either finished or a dead letter.
 * - `unknown`: The Topic doesn't store this job, which is normal a few minutes after it has finished.
 */
export type CancelResult = "cancelled" | "finished" | "dead_letter" | "finished_or_letter" | "unknown" | "skipped" | "discarded" | "finished_or_discarded";
export type WorkerOptions = {
    /**
     * One Topic, or several with the most urgent first.
     */
    topics: string | readonly string[];
    /**
     * The Channel to read in each of them. Workers with the same Channel share its jobs.
     */
    channel: string;
    /**
     * How many handlers run at once. Defaults to 8.
     */
    concurrency?: number | undefined;
    /**
     * When a handler's signal is aborted. Defaults to ten minutes.
     */
    timeoutMs?: number | undefined;
    /**
     * How long running handlers get when the worker stops. Defaults to 20 seconds.
     */
    graceMs?: number | undefined;
    /**
     * Is called after every failed attempt.
     */
    onError?: ((job: Job, error: unknown) => unknown) | undefined;
    /**
     * Takes the number of the failed attempt
     * and its error, and returns the milliseconds until the next. By default, the delay doubles from a second to ten minutes.
     */
    backoff?: ((attempts: number, error: unknown) => number) | undefined;
};
/**
 * `size` is the most jobs in one call of the handler. It defaults to 100, which is also the limit.
 */
export type BatchWorkerOptions = WorkerOptions & {
    size?: number;
};
/**
 * One delivery of a message.
 */
export type Job = {
    /**
     * The ID that the publish returned. A redriven job has a new one.
     */
    id: string;
    /**
     * The Topic that the job came from.
     */
    topic: string;
    /**
     * The bytes that were published.
     */
    body: Uint8Array;
    /**
     * The key that it was published with.
     */
    key: string | undefined;
    /**
     * The W3C trace context that it was published with.
     */
    traceparent: string | undefined;
    /**
     * When the Broker stored it.
     */
    publishedAt: Date;
    /**
     * 1 for the first delivery.
     */
    attempts: number;
    /**
     * Whether a failure makes it a dead letter.
     */
    lastAttempt: boolean;
    /**
     * When the handler times out, on the clock of `Date.now()`.
     */
    deadline: number;
    /**
     * Aborted when the handler should stop, because it has timed out, its lease is lost, or the
     * worker is shutting down. The job then counts as unfinished, even if the handler returns.
     */
    signal: AbortSignal;
    /**
     * Decodes the body as UTF-8.
     */
    text: () => string;
    /**
     * Decodes the body. Throws `Permanent` if it isn't JSON.
     */
    json: <T = unknown>() => T;
};
/**
 * What the handler of a `Topic` receives.
 */
export type TypedJob<T> = Job & {
    data: T;
};
/**
 * The job is done when the handler returns. If it throws, the job is retried with a growing delay, unless the error is
 * `Permanent`, `RetryAfter` or `Snooze`. A job can arrive twice, so the handler must be safe to repeat.
 */
export type Handler = (job: Job) => unknown;
/**
 * Returns nothing, or a Map with an error for each job ID that failed. `undefined` or `null` in place of an error means
 * success. If it throws, all its jobs fail.
 */
export type BatchHandler = (jobs: Job[]) => void | Map<string, unknown> | Promise<void | Map<string, unknown>>;
export type Worker = {
    /**
     * For a liveness probe. It's true during `run()`, unless the worker's thread has failed or its
     * slots are stuck. An outage of the queue doesn't change it, because a restart wouldn't help.
     */
    healthy: boolean;
    /**
     * Handles jobs until `signal` is aborted or, without
     * one, until SIGTERM or SIGINT. Running handlers then get `graceMs`. Those that need longer are aborted, and their jobs go
     * back to the queue without using an attempt. Reporting the last outcomes can take another five seconds.
     *
     * It rejects with a `QueueError` if the queue refuses the worker at startup, or if `concurrency` handlers are stuck. A
     * stuck handler can hold a socket or a timer open, so call `process.exit()` when you're done.
     */
    run: (options?: {
        signal?: AbortSignal;
    }) => Promise<void>;
};
