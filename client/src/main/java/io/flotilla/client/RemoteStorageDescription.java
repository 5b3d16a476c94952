package io.flotilla.client;

import java.util.List;
import java.util.Map;

/**
 * A cluster's use of the object store.
 *
 * @param generation the folder to which it writes; empty if it writes to none
 * @param inherited the earlier generations that await adoption
 * @param expiryHeld whether nothing expires, as from the restore of a cluster until its adoption
 * @param savedDefaults during a hold, the original cluster's cleanup.policy, retention.bytes and retention.ms; empty if
 *     they were not saved
 * @param hiddenTopics during a hold, the number of topics that the caller may not describe
 */
public record RemoteStorageDescription(
        String generation,
        List<String> inherited,
        boolean expiryHeld,
        Map<String, String> savedDefaults,
        int hiddenTopics) {
    /** Keeps the checkpoint with this id from being deleted. */
    public record Pin(String checkpoint, String name) {}
}
