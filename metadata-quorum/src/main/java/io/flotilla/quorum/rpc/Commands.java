package io.flotilla.quorum.rpc;

import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CommandResult;
import java.util.concurrent.CompletableFuture;

/** Submits commands to the replicated log. Thread-safe and non-blocking. */
public interface Commands {
    /**
     * Submits a command.
     *
     * @return the result of an accepted command; otherwise fails with a
     *     {@link io.flotilla.model.error.FlotillaException} whose outcome says whether it may have been applied
     */
    CompletableFuture<CommandResult> submit(Command command);
}
