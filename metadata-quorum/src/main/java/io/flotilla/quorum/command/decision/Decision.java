package io.flotilla.quorum.command.decision;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.CommandResult;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The outcome of deciding one command. */
public sealed interface Decision {
    /**
     * The command is accepted.
     *
     * @param records the changes, in order; empty for a no-op
     * @param response builds the response, only on the node that received the request; the caller adds the revision to
     *     it
     * @param riskyElections elections that may have lost committed records
     * @param next the image with the records applied but the old revision; null if it was not computed
     */
    record Accepted(
            List<MetadataRecord> records,
            Supplier<CommandResult> response,
            List<RiskyElection> riskyElections,
            @Nullable MetadataImage next)
            implements Decision {
        public Accepted {
            records = List.copyOf(records);
            riskyElections = List.copyOf(riskyElections);
        }
    }

    /** The whole command is rejected; nothing changes. */
    record Rejected(FlotillaError error) implements Decision {}

    static Decision reject(ErrorCode code, String message) {
        return new Rejected(FlotillaError.notApplied(code, message));
    }

    static Decision reject(FlotillaError error) {
        return new Rejected(error);
    }

    /** Accepts the command as a no-op. */
    static Decision nothing() {
        return response(CommandResult.getDefaultInstance());
    }

    /** Accepts the command as a no-op with this response. */
    static Decision response(CommandResult response) {
        return new Accepted(List.of(), () -> response, List.of(), null);
    }
}
