export type CallOptions = import("./api.js").CallOptions;
export type ChannelOptions = import("./api.js").ChannelOptions;
export type JobName = import("./api.js").JobName;
/** @typedef {import('./api.js').CallOptions} CallOptions */
/** @typedef {import('./api.js').ChannelOptions} ChannelOptions */
/** @typedef {import('./api.js').JobName} JobName */
/**
 * The calls of a `Client` for one Topic and its payload. `Client.topic` makes one.
 *
 * @template T
 */
export class Topic<T> {
    /**
     * @param {import('./client.js').Client} client
     * @param {string} name
     * @param {import('./api.js').TopicOptions<T>} options
     */
    constructor(client: import("./client.js").Client, name: string, options: import("./api.js").TopicOptions<T>);
    /** @readonly */
    readonly name: string;
    /**
     * See `Client.publish`.
     *
     * @param {T} data
     * @param {import('./api.js').PublishOptions} [options]
     */
    publish(data: T, options?: import("./api.js").PublishOptions): Promise<string>;
    /**
     * See `Client.publishMany`. `uniqueId` is a function of the payload, and `key` can be one.
     *
     * @param {readonly T[]} items
     * @param {import('./api.js').TopicPublishManyOptions<T>} [options]
     */
    publishMany(items: readonly T[], { key, uniqueId, ...options }?: import("./api.js").TopicPublishManyOptions<T>): Promise<string[]>;
    /**
     * See `Client.worker`. The payload is in `job.data`, and a body that doesn't parse becomes a dead letter.
     *
     * @param {Omit<import('./api.js').WorkerOptions, 'topics'>} options
     * @param {(job: import('./api.js').TypedJob<T>) => unknown} handler
     */
    worker(options: Omit<import("./api.js").WorkerOptions, "topics">, handler: (job: import("./api.js").TypedJob<T>) => unknown): import("./api.js").Worker;
    /**
     * See `Client.cancel`.
     *
     * @param {JobName} job
     * @param {CallOptions & { channel?: string }} [options]
     */
    cancel(job: JobName, options?: CallOptions & {
        channel?: string;
    }): Promise<import("./api.js").CancelResult>;
    /**
     * See `Client.status`.
     *
     * @param {JobName} job
     * @param {CallOptions & { channel?: string }} [options]
     */
    status(job: JobName, options?: CallOptions & {
        channel?: string;
    }): Promise<Map<string, import("./api.js").JobState>>;
    /**
     * See `Client.details`.
     *
     * @param {JobName} job
     * @param {CallOptions & { channel: string }} options
     */
    details(job: JobName, options: CallOptions & {
        channel: string;
    }): Promise<import("./api.js").JobDetails | undefined>;
    /**
     * See `Client.failed`. Each job whose body parses has its payload in `data`.
     *
     * @param {import('./api.js').FailedOptions} options
     * @returns {Promise<import('./api.js').FailedPage<import('./api.js').FailedJob & { data: T | undefined }>>}
     */
    failed(options: import("./api.js").FailedOptions): Promise<import("./api.js").FailedPage<import("./api.js").FailedJob & {
        data: T | undefined;
    }>>;
    /**
     * See `Client.retry`.
     *
     * @param {import('./api.js').Chosen} jobs
     * @param {ChannelOptions} options
     */
    retry(jobs: import("./api.js").Chosen, options: ChannelOptions): Promise<number>;
    /**
     * See `Client.discard`.
     *
     * @param {import('./api.js').Chosen} jobs
     * @param {ChannelOptions} options
     */
    discard(jobs: import("./api.js").Chosen, options: ChannelOptions): Promise<number>;
    #private;
}
