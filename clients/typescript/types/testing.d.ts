export type TestBroker = {
    /**
     * A client for this Broker.
     */
    client: Client;
    /**
     * Stops the Broker, which deletes its data.
     */
    stop: () => Promise<void>;
};
/**
 * @typedef {object} TestBroker
 * @property {Client} client A client for this Broker.
 * @property {() => Promise<void>} stop Stops the Broker, which deletes its data.
 */
/**
 * Starts `rustqueued --dev` from the PATH on free ports.
 *
 * @param {{ topicsFile?: string }} [options] The topics file declares Topics, Channels and their limits.
 * @returns {Promise<TestBroker>}
 */
export function startBroker({ topicsFile }?: {
    topicsFile?: string;
}): Promise<TestBroker>;
import { Client } from "./client.js";
