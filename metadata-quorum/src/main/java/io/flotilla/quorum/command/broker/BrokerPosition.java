package io.flotilla.quorum.command.broker;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.flotilla.quorum.command.decision.BrokerMark;
import java.util.Optional;

/** What a broker has seen of the metadata. Metadata that lacks any of it was restored from a copy, or emptied. */
public record BrokerPosition(int brokerId, long epoch, long revision, long nextProducerId) {
    /** The position that the broker's log directories have recorded. */
    public static BrokerPosition of(RegisterBrokerRequest request) {
        return new BrokerPosition(
                request.getBrokerId(),
                request.getPreviousBrokerEpoch(),
                request.getPreviousRevision(),
                request.getPreviousNextProducerId());
    }

    /** Names what the image lacks. Comparing revisions is not enough, since a stale image advances too. */
    public Optional<String> missingFrom(MetadataImage image) {
        if (revision > image.revision()) {
            return Optional.of("revision " + revision);
        } else if (nextProducerId > image.nextProducerId()) {
            return Optional.of("producer ids up to " + (nextProducerId - 1));
        }
        return isEpochMissingFrom(image) ? Optional.of("broker epoch " + epoch) : Optional.empty();
    }

    /** False if the epoch predates the last lost-majority recovery, which accepted its loss. */
    public boolean isEpochMissingFrom(MetadataImage image) {
        long known = image.brokers()
                .broker(brokerId)
                .map(BrokerRegistration::epoch)
                .or(() -> BrokerMark.UNREGISTERED.of(image, brokerId))
                .orElse(0L);
        return epoch > known
                && MetadataImage.recoveriesBefore(epoch) >= MetadataImage.recoveriesBefore(image.revision());
    }
}
