package io.flotilla.client;

import java.util.List;

/**
 * The outcome of creating a queue.
 *
 * @param created false if the queue existed
 * @param adopted whether an existing topic became the queue's
 * @param warnings how an adopted queue differs from a new one
 */
public record CreateQueueResult(boolean created, boolean adopted, List<String> warnings) {}
