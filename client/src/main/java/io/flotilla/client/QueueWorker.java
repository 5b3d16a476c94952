package io.flotilla.client;

/**
 * The clients with one protocol, client id and host that ask a queue for jobs.
 *
 * @param protocol "gRPC", "HTTP" or "Kafka"
 */
public record QueueWorker(String protocol, String clientId, String host, long lastRequestAgeMs) {}
