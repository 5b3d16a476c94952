package io.flotilla.quorum.command;

import io.flotilla.model.delta.MetadataDelta;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.quorum.command.decision.RiskyElection;
import java.util.List;

/**
 * A metadata change that was just applied.
 *
 * @param delta what changed
 * @param image the metadata after it
 * @param decidedAtMs when the active controller received the command, milliseconds since the Unix epoch
 * @param cause a human-readable description of the command
 * @param riskyElections elections that may have lost committed records
 */
public record AppliedDelta(
        MetadataDelta delta, MetadataImage image, long decidedAtMs, String cause, List<RiskyElection> riskyElections) {
    public AppliedDelta {
        riskyElections = List.copyOf(riskyElections);
    }
}
