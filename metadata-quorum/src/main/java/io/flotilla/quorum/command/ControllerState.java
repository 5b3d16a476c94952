package io.flotilla.quorum.command;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.model.delta.MetadataDelta;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.quorum.command.admin.NewHistory;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.log.CapturedState;
import io.flotilla.quorum.log.ReplicatedCore;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The controller's replicated state machine: decides each committed command against the image, applies the records and
 * notifies the listener. Owned by the apply thread; other threads see the image only through the listener.
 */
public final class ControllerState implements ReplicatedCore {
    private final DeltaListener listener;
    private final Consumer<Runnable> digests;
    private final ImageComparison comparison = new ImageComparison();
    private MetadataImage image = MetadataImage.EMPTY;
    /** Position of the last applied entry; 0 before the first. */
    private long appliedTerm;

    private long appliedIndex;

    /** Compares digests on the apply thread. */
    public ControllerState(DeltaListener listener) {
        this(listener, Runnable::run);
    }

    /** @param digests runs the comparisons of digests, which read the whole image; it may drop some */
    public ControllerState(DeltaListener listener, Consumer<Runnable> digests) {
        this.digests = digests;
        this.listener = listener;
    }

    /** The bytes are a {@link Command}, the reply is a {@link CommandResult}. */
    @Override
    public Supplier<byte[]> apply(byte[] command, long term, long index) {
        appliedTerm = term;
        appliedIndex = index;
        Command parsed;
        try {
            parsed = Command.parseFrom(command);
        } catch (InvalidProtocolBufferException e) {
            return reply(Decision.reject(ErrorCode.INVALID_REQUEST, "the command cannot be read: " + e.getMessage()));
        }
        Decision decision = Decisions.decide(image, parsed, term);
        if (decision instanceof Decision.Accepted accepted
                && !accepted.records().isEmpty()) {
            MetadataDelta delta = new MetadataDelta(image.revision(), image.revision() + 1, accepted.records());
            MetadataImage next = accepted.next(); // avoids applying the records a second time
            image = next == null ? delta.applyTo(image) : next.withRevision(delta.revision());
            comparison.reached(image);
            listener.applied(
                    new AppliedDelta(delta, image, parsed.getNowMs(), Causes.of(parsed), accepted.riskyElections()));
        }
        if (parsed.hasCompareImages() && decision instanceof Decision.Accepted) {
            comparison
                    .against(parsed.getCompareImages(), term, index)
                    .ifPresent(check -> digests.accept(() -> check.get().ifPresent(listener::differs)));
        }
        return reply(decision);
    }

    @Override
    public CapturedState capture() {
        return new StateSnapshot(image, appliedTerm, appliedIndex)::writeTo;
    }

    /** As {@link #capture()}, with other metadata. */
    public CapturedState captureAs(MetadataImage replacement) {
        return new StateSnapshot(replacement, appliedTerm, appliedIndex)::writeTo;
    }

    /** The initial state of a quorum whose metadata comes from no log. */
    public static CapturedState capture(MetadataImage image) {
        return new StateSnapshot(image, 0, 0)::writeTo;
    }

    @Override
    public void load(InputStream in) throws IOException {
        StateSnapshot snapshot = StateSnapshot.read(in);
        image = snapshot.image();
        comparison.replacedBy(image);
        appliedTerm = snapshot.term();
        appliedIndex = snapshot.index();
        listener.loaded(image);
    }

    /** Applies {@link NewHistory} to the image, in a recovery from a lost majority. Must not run during an apply. */
    public void beginHistory(String historyId) {
        image = NewHistory.of(image, historyId);
        comparison.replacedBy(image);
        listener.loaded(image);
    }

    /** The metadata after everything applied so far; only for the apply thread. */
    public MetadataImage image() {
        return image;
    }

    private Supplier<byte[]> reply(Decision decision) {
        long revision = image.revision();
        return () -> result(decision).setRevision(revision).build().toByteArray();
    }

    private static CommandResult.Builder result(Decision decision) {
        return decision instanceof Decision.Accepted accepted
                ? accepted.response().get().toBuilder()
                : CommandResult.newBuilder().setError(Errors.toMessage(((Decision.Rejected) decision).error()));
    }
}
