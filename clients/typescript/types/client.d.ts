/** A connection to a queue. Make one and share it. It doesn't keep the process alive. */
export class Client {
    /** @param {import('./api.js').ClientOptions} [options] */
    constructor(options?: import("./api.js").ClientOptions);
    /** The address that requests go to. */
    get url(): string;
    /** Closes the idle connections, which all clients share. A later request opens a new one. */
    close(): void;
    /**
     * Returns a typed handle for one kind of job, whose payload is sent as JSON. It sends no request.
     *
     * @template T
     * @param {string} name
     * @param {import('./api.js').TopicOptions<T>} [options]
     * @returns {Topic<T>}
     */
    topic<T>(name: string, options?: import("./api.js").TopicOptions<T>): Topic<T>;
    /**
     * Stores a job, and returns its ID once it's on disk. Concurrent calls share their requests. Network errors and
     * overload are retried. That can store the job twice, unless its Topic has a home.
     *
     * @param {string} topic
     * @param {string | Uint8Array} body
     * @param {import('./api.js').PublishOptions} [options]
     * @returns {Promise<string>}
     */
    publish(topic: string, body: string | Uint8Array, options?: import("./api.js").PublishOptions): Promise<string>;
    /**
     * Like `publish`, but encodes `value` as JSON.
     *
     * @param {string} topic
     * @param {unknown} value
     * @param {import('./api.js').PublishOptions} [options]
     * @returns {Promise<string>}
     */
    publishJson(topic: string, value: unknown, options?: import("./api.js").PublishOptions): Promise<string>;
    /**
     * Stores many jobs in order, and returns their IDs. To give a job a unique ID, make it a `Message`. A large input takes
     * several requests. If one fails after the first, `PartialPublish` has the IDs so far.
     *
     * @param {string} topic
     * @param {readonly (string | Uint8Array | import('./api.js').Message)[]} bodies
     * @param {import('./api.js').PublishManyOptions} [options] They apply to all, unless a `Message` has its own.
     * @returns {Promise<string[]>}
     */
    publishMany(topic: string, bodies: readonly (string | Uint8Array | import("./api.js").Message)[], options?: import("./api.js").PublishManyOptions): Promise<string[]>;
    /**
     * Cancels a job in one Channel, or in all of them. A user's token needs `channel`.
     *
     * Cancelling by `uniqueId` in all Channels frees that ID at once.
     *
     * @param {string} topic
     * @param {import('./api.js').JobName} job Its message ID or its unique ID.
     * @param {import('./api.js').CallOptions & { channel?: string }} [options]
     * @returns {Promise<import('./api.js').CancelResult>}
     */
    cancel(topic: string, job: import("./api.js").JobName, options?: import("./api.js").CallOptions & {
        channel?: string;
    }): Promise<import("./api.js").CancelResult>;
    /**
     * Returns the job's state by Channel, for one Channel or for all of them. A user's token needs `channel`.
     *
     * The result is empty if the Topic doesn't store the job, which is normal a few minutes after it has finished. While
     * the Topic has no Channel, the state is under the name ''. An unknown Topic or Channel is an error.
     *
     * @param {string} topic
     * @param {import('./api.js').JobName} job Its message ID or its unique ID.
     * @param {import('./api.js').CallOptions & { channel?: string }} [options]
     * @returns {Promise<Map<string, import('./api.js').JobState>>}
     */
    status(topic: string, job: import("./api.js").JobName, options?: import("./api.js").CallOptions & {
        channel?: string;
    }): Promise<Map<string, import("./api.js").JobState>>;
    /**
     * Like `status` for one Channel, but with the job's attempts, its due time and the error of its dead letter. The result
     * is undefined if the Topic doesn't store the job.
     *
     * @param {string} topic
     * @param {import('./api.js').JobName} job Its message ID or its unique ID.
     * @param {import('./api.js').CallOptions & { channel: string }} options
     * @returns {Promise<import('./api.js').JobDetails | undefined>}
     */
    details(topic: string, job: import("./api.js").JobName, options: import("./api.js").CallOptions & {
        channel: string;
    }): Promise<import("./api.js").JobDetails | undefined>;
    /**
     * Returns one page of a Channel's dead letters, from all Brokers. Check `partial` before you rely on it.
     *
     * A user's token needs the right to subscribe to the dead-letter Topic.
     *
     * @param {string} topic
     * @param {import('./api.js').FailedOptions} options
     * @returns {Promise<import('./api.js').FailedPage>}
     */
    failed(topic: string, options: import("./api.js").FailedOptions): Promise<import("./api.js").FailedPage>;
    /**
     * Moves dead letters back into their Channel with fresh attempts, and returns how many it moved. Jobs that aren't dead
     * letters any more are skipped. A user's token needs the right to publish to the Topic, and what `failed` needs.
     *
     * @param {string} topic
     * @param {import('./api.js').Chosen} jobs
     * @param {import('./api.js').ChannelOptions} options
     * @returns {Promise<number>}
     */
    retry(topic: string, jobs: import("./api.js").Chosen, options: import("./api.js").ChannelOptions): Promise<number>;
    /**
     * Like `retry`, but deletes the dead letters. It doesn't need the right to publish.
     *
     * @param {string} topic
     * @param {import('./api.js').Chosen} jobs
     * @param {import('./api.js').ChannelOptions} options
     * @returns {Promise<number>}
     */
    discard(topic: string, jobs: import("./api.js").Chosen, options: import("./api.js").ChannelOptions): Promise<number>;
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
     * delivered before arrive one at a time, so a bad job costs the rest of its batch only one attempt.
     *
     * @param {import('./api.js').BatchWorkerOptions} options
     * @param {import('./api.js').BatchHandler} handler
     * @returns {import('./api.js').Worker}
     */
    batchWorker(options: import("./api.js").BatchWorkerOptions, handler: import("./api.js").BatchHandler): import("./api.js").Worker;
    #private;
}
import { Topic } from "./topic.js";
