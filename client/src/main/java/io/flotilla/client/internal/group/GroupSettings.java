package io.flotilla.client.internal.group;

import io.flotilla.model.retry.Backoff;
import java.util.Optional;

/**
 * The settings of a group member.
 *
 * @param group the group id, 1 to 1,024 bytes of UTF-8
 * @param place the settings that influence its assignment
 * @param autoCommitMs the auto-commit interval; empty if disabled
 * @param pollIntervalMsMax the longest time between polls before the member leaves
 * @param pauses the backoff between retries
 */
public record GroupSettings(
        String group, Place place, Optional<Long> autoCommitMs, int pollIntervalMsMax, Backoff.Limits pauses) {
    /**
     * The settings that influence a member's assignment.
     *
     * @param instanceId present for a static member
     * @param rack empty if not configured
     * @param assignor "uniform" or "range"; empty uses the broker's default
     */
    public record Place(Optional<String> instanceId, String rack, String assignor) {}
}
