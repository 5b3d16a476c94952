package io.flotilla.quorum.command.broker;

import io.flotilla.model.delta.MetadataRecord.ProducerIdsReserved;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.IdRange;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.AllocateProducerIdsRequest;
import io.flotilla.proto.internal.v1.AllocateProducerIdsResponse;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Optional;

/** Allocates a unique block of producer ids to a broker. A retried request only wastes a block. */
public final class AllocateProducerIds {
    /** Ids per block, as in Kafka. Must be even: see {@link MetadataImage#mayUseProducerIdZero}. */
    static final int BLOCK_SIZE = 1000;

    private AllocateProducerIds() {}

    public static Decision decide(MetadataImage image, AllocateProducerIdsRequest request) {
        Optional<FlotillaError> stale =
                BrokerEpochs.validate(image.brokers(), request.getBrokerId(), request.getBrokerEpoch());
        if (stale.isPresent()) {
            return Decision.reject(stale.get());
        }
        long first = Math.max(image.nextProducerId(), image.mayUseProducerIdZero() ? 0 : 1);
        if (image.featureLevel() >= FeatureRange.DISTINCT_IDS) {
            first = IdRange.own(first, seed(image, request.getBrokerId()));
        }
        Draft draft = new Draft(image);
        draft.add(new ProducerIdsReserved(first + BLOCK_SIZE));
        return draft.accept(CommandResult.newBuilder()
                .setAllocateProducerIds(AllocateProducerIdsResponse.newBuilder()
                        .setFirstProducerId(first)
                        .setCount(BLOCK_SIZE))
                .build());
    }

    /**
     * Two restores of one backup into one generation have the same history id, since every voter computes it. A
     * broker's incarnation id is random.
     */
    private static String seed(MetadataImage image, int brokerId) {
        if (image.featureLevel() < FeatureRange.BOUND_QUEUES || MetadataImage.recoveriesBefore(image.revision()) == 0) {
            return image.historyId();
        }
        return image.historyId()
                + image.brokers().broker(brokerId).orElseThrow().incarnation();
    }
}
