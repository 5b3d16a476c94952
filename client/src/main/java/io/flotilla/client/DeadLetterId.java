package io.flotilla.client;

/** Where a dead letter is in its queue's dead-letter topic. */
public record DeadLetterId(int partition, long offset) {}
