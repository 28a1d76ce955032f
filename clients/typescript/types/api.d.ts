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
     * How long a publish or a cancellation is retried before it fails. Defaults to 70 seconds.
     */
    timeoutMs?: number | undefined;
    /**
     * Where warnings go. Defaults to the console.
     */
    logger?: Logger | undefined;
};
export type Logger = {
    /**
     * Logs a failed job, a lost lease or an outage.
     */
    warn: (message: string) => void;
};
/**
 * What a cancellation found.
 * - `cancelled`: The job won't be delivered again. A worker may already have started it.
 * - `finished`: It has already run, or was already cancelled.
 * - `dead_letter`: It is a dead letter, so a redrive would still run it.
 * - `finished_or_letter`: It is either finished or a dead letter.
 * - `unknown`: The Topic doesn't store this job, which is normal a few minutes after it has finished.
 */
export type CancelResult = "cancelled" | "finished" | "dead_letter" | "finished_or_letter" | "unknown";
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
     * 1 for the first delivery.
     */
    attempts: number;
    /**
     * When the handler times out, on the clock of `Date.now()`.
     */
    deadline: number;
    /**
     * Aborted when the handler should stop, because it has timed out, its lease is lost, or the
     * worker is shutting down. A handler that stops early must throw, since returning means success.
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
 * The job is done when the handler returns. If it throws, the job is retried with a growing delay, unless the error is
 * `Permanent` or `RetryAfter`. A job can arrive twice, so the handler must be safe to repeat.
 */
export type Handler = (job: Job) => unknown;
/**
 * Returns nothing, or a Map with an error for each job ID that failed. `undefined` or `null` in place of an error means
 * success. If it throws, all its jobs fail.
 */
export type BatchHandler = (jobs: Job[]) => void | Map<string, unknown> | Promise<void | Map<string, unknown>>;
export type Worker = {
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
