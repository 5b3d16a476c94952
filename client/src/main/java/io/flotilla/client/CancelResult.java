package io.flotilla.client;

/**
 * The outcome of cancelling a job.
 *
 * @param cancelled false if the job was already finished
 * @param locked whether a worker held the job; that worker is not interrupted
 */
public record CancelResult(boolean cancelled, boolean locked) {}
