// The types of the public API.
'use strict';

/**
 * @typedef {object} ClientOptions
 * @property {string | undefined} [url] The HTTP address of the proxy, or of your only Broker. Defaults to RUSTQUEUE_URL,
 *   and then to http://127.0.0.1:4151.
 * @property {string | undefined} [token] Your user's token. Defaults to RUSTQUEUE_TOKEN.
 * @property {string | undefined} [caFile] The PEM certificates to trust for an https URL, instead of Node's. Defaults to
 *   RUSTQUEUE_CA_FILE.
 * @property {number} [timeoutMs] How long a call is retried before it fails. Defaults to 70 seconds.
 * @property {Logger} [logger] Where warnings and errors go. Defaults to the console.
 * @property {string | undefined} [name] What operators see as the holder of this process's jobs. Defaults to the host and
 *   the process ID.
 */

/**
 * @typedef {object} Logger
 * @property {(message: string) => void} warn Logs a failed attempt, a lost lease or an outage.
 * @property {(message: string, fields: { jobId: string, jobTopic: string, jobAttempt: number }) => void} [error] Logs a
 *   job's last failure. Without it, `warn` does.
 */

/**
 * @typedef {object} Attributes
 * @property {string | number | bigint | undefined} [key] What a Channel's `max_running_per_key` counts the job under, such
 *   as a customer's ID.
 * @property {string | readonly string[] | null | undefined} [traceparent] The W3C trace context to pass to its handler.
 *   The Broker drops an invalid one.
 */

/**
 * Your own name for a job. It's taken until the job is finished, and for at least the Topic's `unique_seconds`.
 * Meanwhile, a publish with that name stores nothing, and returns the first job's ID.
 *
 * @typedef {string | number | bigint} UniqueId
 */

/**
 * A job's message ID, or its unique ID.
 *
 * @typedef {string | { uniqueId: UniqueId }} JobName
 */

/**
 * @typedef {object} CallOptions
 * @property {AbortSignal | undefined} [signal] Makes the call reject with the signal's reason. A request that has already
 *   reached a Broker can still take effect.
 */

/**
 * @typedef {object} RequestOptions
 * @property {number} [delayMs] How long no worker gets the job. A negative delay means now.
 * @property {((id: string, index: number) => void) | undefined} [onDuplicate] Is called before the publish returns, for
 *   each job whose unique ID was already taken. `index` is its position in the input of `publishMany`, or 0.
 */

/** @typedef {Attributes & RequestOptions & CallOptions} PublishManyOptions */

/**
 * With `replace`, the job is stored even if its `uniqueId` is taken, and the job that had it is cancelled.
 *
 * @typedef {PublishManyOptions & { uniqueId?: UniqueId | undefined, replace?: boolean | undefined }} PublishOptions
 */

/**
 * @template T
 * @typedef {object} TopicOptions
 * @property {(value: unknown) => T | Promise<T>} [parse] Checks a decoded body, as a schema library's `parse` does. If it
 *   throws, the job becomes a dead letter. Without it, any JSON passes for a `T`.
 */

/**
 * @template T
 * @typedef {Omit<PublishManyOptions, 'key'> & {
 *   key?: Attributes['key'] | ((data: T) => Attributes['key']),
 *   uniqueId?: (data: T) => UniqueId | undefined,
 * }} TopicPublishManyOptions
 */

/**
 * A body for `publishMany` with a key, a trace context or a unique ID of its own.
 *
 * @typedef {Attributes & { body: string | Uint8Array, uniqueId?: UniqueId | undefined }} Message
 */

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
 *
 * @typedef {'waiting' | 'deferred' | 'in_flight' | 'finished' | 'cancelled' | 'dead_letter' | 'letter_removed'
 *   | 'finished_or_letter' | 'skipped' | 'discarded' | 'finished_or_discarded'} JobState
 */

/**
 * One job in one Channel, as plain data for `JSON.stringify`.
 *
 * @typedef {object} JobDetails
 * @property {string} id The ID that its publish returned.
 * @property {JobState} state
 * @property {number} attempts How often it was delivered. It's 0 once it has finished.
 * @property {Date | undefined} publishedAt
 * @property {Date | undefined} dueAt When a deferred job is due.
 * @property {string | undefined} error The last error of a dead letter, if your token may see it.
 */

/**
 * `channel` is where the jobs failed. If its dead-letter Topic has Channels of its own, `via` names the one whose
 * unfinished messages you mean.
 *
 * @typedef {CallOptions & { channel: string, via?: string | undefined }} ChannelOptions
 */

/**
 * `after` is the `next` of the page before. `limit` is the most jobs in the page, up to 1,000, and defaults to 100.
 *
 * @typedef {ChannelOptions & { after?: string | null | undefined, limit?: number | undefined }} FailedOptions
 */

/**
 * A dead letter.
 *
 * @typedef {object} FailedJob
 * @property {string} id The ID that the job's publish returned.
 * @property {string} deadLetterId The ID of this failure. If the job fails again after a retry, it gets another.
 * @property {Date} failedAt When it became a dead letter.
 * @property {number} attempts How often it was delivered, or 0 if the Broker no longer knows.
 * @property {'attempts' | 'age' | 'rejected' | 'moved' | undefined} cause
 * @property {string | undefined} error The text of its last error, if there was one and your token may see it.
 * @property {string | undefined} key The key that it was published with.
 * @property {Uint8Array} body The first MiB of its body.
 * @property {number} size The length of its whole body.
 */

/**
 * Some of a Channel's dead letters, the oldest first.
 *
 * @template [J=FailedJob]
 * @typedef {object} FailedPage
 * @property {J[]} jobs It can be short or empty although more pages follow.
 * @property {string | undefined} next Pass it as `after` to get the next page. The last one has none.
 * @property {number} total How many dead letters the Channel has, on the Brokers that responded.
 * @property {boolean} partial Whether a Broker's dead letters are missing, for example because it's down.
 * @property {string[]} missing Says which Brokers those are, and why.
 */

/**
 * A job's ID, a job that `failed` returned, or several of them.
 *
 * @typedef {string | { deadLetterId: string } | readonly (string | { deadLetterId: string })[]} Chosen
 */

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
 *
 * @typedef {'cancelled' | 'finished' | 'dead_letter' | 'finished_or_letter' | 'unknown' | 'skipped'
 *   | 'discarded' | 'finished_or_discarded'} CancelResult
 */

/**
 * @typedef {object} WorkerOptions
 * @property {string | readonly string[]} topics One Topic, or several with the most urgent first.
 * @property {string} channel The Channel to read in each of them. Workers with the same Channel share its jobs.
 * @property {number} [concurrency] How many handlers run at once. Defaults to 8.
 * @property {number} [timeoutMs] When a handler's signal is aborted. Defaults to ten minutes.
 * @property {number} [graceMs] How long running handlers get when the worker stops. Defaults to 20 seconds.
 * @property {((job: Job, error: unknown) => unknown) | undefined} [onError] Is called after every failed attempt.
 * @property {((attempts: number, error: unknown) => number) | undefined} [backoff] Takes the number of the failed attempt
 *   and its error, and returns the milliseconds until the next. By default, the delay doubles from a second to ten minutes.
 */

/**
 * `size` is the most jobs in one call of the handler. It defaults to 100, which is also the limit.
 *
 * @typedef {WorkerOptions & { size?: number }} BatchWorkerOptions
 */

/**
 * One delivery of a message.
 *
 * @typedef {object} Job
 * @property {string} id The ID that the publish returned. A redriven job has a new one.
 * @property {string} topic The Topic that the job came from.
 * @property {Uint8Array} body The bytes that were published.
 * @property {string | undefined} key The key that it was published with.
 * @property {string | undefined} traceparent The W3C trace context that it was published with.
 * @property {Date} publishedAt When the Broker stored it.
 * @property {number} attempts 1 for the first delivery.
 * @property {boolean} lastAttempt Whether a failure makes it a dead letter.
 * @property {number} deadline When the handler times out, on the clock of `Date.now()`.
 * @property {AbortSignal} signal Aborted when the handler should stop, because it has timed out, its lease is lost, or the
 *   worker is shutting down. The job then counts as unfinished, even if the handler returns.
 * @property {() => string} text Decodes the body as UTF-8.
 * @property {<T = unknown>() => T} json Decodes the body. Throws `Permanent` if it isn't JSON.
 */

/**
 * What the handler of a `Topic` receives.
 *
 * @template T
 * @typedef {Job & { data: T }} TypedJob
 */

/**
 * The job is done when the handler returns. If it throws, the job is retried with a growing delay, unless the error is
 * `Permanent`, `RetryAfter` or `Snooze`. A job can arrive twice, so the handler must be safe to repeat.
 *
 * @typedef {(job: Job) => unknown} Handler
 */

/**
 * Returns nothing, or a Map with an error for each job ID that failed. `undefined` or `null` in place of an error means
 * success. If it throws, all its jobs fail.
 *
 * @typedef {(jobs: Job[]) => void | Map<string, unknown> | Promise<void | Map<string, unknown>>} BatchHandler
 */

/**
 * @typedef {object} Worker
 * @property {boolean} healthy For a liveness probe. It's true during `run()`, unless the worker's thread has failed or its
 *   slots are stuck. An outage of the queue doesn't change it, because a restart wouldn't help.
 * @property {(options?: { signal?: AbortSignal }) => Promise<void>} run Handles jobs until `signal` is aborted or, without
 *   one, until SIGTERM or SIGINT. Running handlers then get `graceMs`. Those that need longer are aborted, and their jobs go
 *   back to the queue without using an attempt. Reporting the last outcomes can take another five seconds.
 *
 *   It rejects with a `QueueError` if the queue refuses the worker at startup, or if `concurrency` handlers are stuck. A
 *   stuck handler can hold a socket or a timer open, so call `process.exit()` when you're done.
 */

module.exports = {};
