/** `publishMany` failed after it had stored some of the jobs. */
export class PartialPublish extends QueueError {
    /**
     * @param {string[]} ids
     * @param {QueueError} cause
     */
    constructor(ids: string[], cause: QueueError);
    /** The IDs of the stored jobs, which are the first `ids.length` of the input. */
    ids: string[];
}
/** Throw this in a handler when retrying won't help. The job becomes a dead letter with this message. */
export class Permanent extends Error {
    /**
     * @param {string} message
     * @param {{ cause?: unknown }} [options]
     */
    constructor(message: string, options?: {
        cause?: unknown;
    });
}
/** A request failed, or a worker can't go on. */
export class QueueError extends Error {
    /**
     * @param {string} message
     * @param {{ status?: number | undefined, code?: string, retryable?: boolean, cause?: unknown }} [details]
     */
    constructor(message: string, { status, code, retryable, cause }?: {
        status?: number | undefined;
        code?: string;
        retryable?: boolean;
        cause?: unknown;
    });
    /** The HTTP status, if there was a response. */
    status: number | undefined;
    /** The server's error code, such as `E_UNAUTHORIZED`, or '' if there is none. */
    code: string;
    /** Whether the same request may succeed later. */
    retryable: boolean;
}
/** Throw this in a handler to choose the delay before the next attempt. It counts as a failed attempt. */
export class RetryAfter extends Error {
    /**
     * @param {number} delayMs
     * @param {string | { message?: string, pauseKey?: boolean, cause?: unknown }} [options] A string is the message. The log
     *   and `onError` also get the `cause`.
     * @param {{ pauseKey?: boolean, cause?: unknown }} [more] The options that follow a message, as with `Error`.
     */
    constructor(delayMs: number, options?: string | {
        message?: string;
        pauseKey?: boolean;
        cause?: unknown;
    }, more?: {
        pauseKey?: boolean;
        cause?: unknown;
    });
    /** The delay before the next attempt. */
    delayMs: number;
    /** Whether the other jobs of its key wait as long. The Channel needs a limit for each key. */
    pauseKey: boolean;
}
/** Throw this in a handler to postpone the job. It's not a failure, so it uses no attempt. */
export class Snooze extends Error {
    /**
     * @param {number} delayMs
     * @param {{ pauseKey?: boolean }} [options]
     */
    constructor(delayMs: number, { pauseKey }?: {
        pauseKey?: boolean;
    });
    /** The delay before the job comes again. */
    delayMs: number;
    /** Whether the other jobs of its key wait as long, as after a 429. The Channel needs a limit for each key. */
    pauseKey: boolean;
}
