package io.flotilla.client;

/**
 * What became of the failed records that waited in a share group.
 *
 * @param reopened will be delivered again
 * @param skipped were unreadable, and are not selected by the group's filter
 * @param unreadable stay failed, because the filter still cannot read them
 */
public record RetryResult(int reopened, int skipped, int unreadable) {}
