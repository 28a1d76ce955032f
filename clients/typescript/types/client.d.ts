/** A connection to a queue. Make one and share it. It needs no closing, and doesn't keep the process alive. */
export class Client {
    /** @param {import('./api.js').ClientOptions} [options] */
    constructor(options?: import("./api.js").ClientOptions);
    /** The address that requests go to. */
    get url(): string;
    /**
     * Stores a job, and returns its ID once it's on disk. Network errors and overload are retried, so the job can be
     * stored twice.
     *
     * @param {string} topic
     * @param {string | Uint8Array} body
     * @param {{ delayMs?: number }} [options] No worker gets the job for `delayMs`. A negative delay means now.
     * @returns {Promise<string>}
     */
    publish(topic: string, body: string | Uint8Array, options?: {
        delayMs?: number;
    }): Promise<string>;
    /**
     * Like `publish`, but encodes `value` as JSON.
     *
     * @param {string} topic
     * @param {unknown} value
     * @param {{ delayMs?: number }} [options]
     * @returns {Promise<string>}
     */
    publishJson(topic: string, value: unknown, options?: {
        delayMs?: number;
    }): Promise<string>;
    /**
     * Stores many jobs much faster than `publish`, and returns their IDs in order. A large input takes several requests.
     * If one fails after the first, `PartialPublish` has the IDs so far.
     *
     * @param {string} topic
     * @param {readonly (string | Uint8Array)[]} bodies
     * @param {undefined} [options] There are none. To delay jobs, use `publish` for each.
     * @returns {Promise<string[]>}
     */
    publishMany(topic: string, bodies: readonly (string | Uint8Array)[], options?: undefined): Promise<string[]>;
    /**
     * Cancels a job in one Channel, or in all of them. A user's token needs `channel`.
     *
     * @param {string} topic
     * @param {string} id
     * @param {{ channel?: string }} [options]
     * @returns {Promise<import('./api.js').CancelResult>}
     */
    cancel(topic: string, id: string, options?: {
        channel?: string;
    }): Promise<import("./api.js").CancelResult>;
    /**
     * Makes a worker that calls `handler` for each job. Start it with `run()`.
     *
     * @param {import('./api.js').WorkerOptions} options
     * @param {import('./api.js').Handler} handler
     * @returns {import('./api.js').Worker}
     */
    worker(options: import("./api.js").WorkerOptions, handler: import("./api.js").Handler): import("./api.js").Worker;
    /**
     * Like `worker`, but `handler` gets several jobs at once. It never waits for a batch to fill. Jobs that have been
     * delivered before arrive one at a time, so a bad job costs the rest of its batch only one attempt. A job that kills
     * the process also costs an attempt for each job in the other slots, every time.
     *
     * @param {import('./api.js').BatchWorkerOptions} options
     * @param {import('./api.js').BatchHandler} handler
     * @returns {import('./api.js').Worker}
     */
    batchWorker(options: import("./api.js").BatchWorkerOptions, handler: import("./api.js").BatchHandler): import("./api.js").Worker;
    #private;
}
