package io.flotilla.quorum.command.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.quorum.placement.ReplicaPlacement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the brokers of new partitions that have no explicit assignment. As in Kafka, brokers that are out of service
 * are used only if those in service are too few, and cordoned brokers never. Their replicas start outside the ISR.
 */
final class AutomaticAssignment {
    private AutomaticAssignment() {}

    /** Why partitions with this many replicas cannot be placed; empty if they can. */
    static Optional<FlotillaError> check(MetadataImage image, int replicationFactor) {
        int inService = image.placeable().size();
        int uncordoned = image.uncordoned().size();
        String counts = " of " + image.brokers().all().size() + " registered; ";
        if (inService == 0) {
            return error("no broker is in service and not cordoned, 0" + counts + "start or uncordon a broker");
        }
        String tooLarge = "replication factor " + replicationFactor + " is larger than the number of brokers ";
        if (replicationFactor > uncordoned) {
            return error(tooLarge + "that are not cordoned, " + uncordoned + counts
                    + "add or uncordon brokers, or ask for fewer replicas");
        }
        if (replicationFactor > inService && image.featureLevel() < FeatureRange.KAFKA_PARITY) {
            return error(tooLarge + "in service that are not cordoned, " + inService + counts
                    + "start more brokers, ask for fewer replicas, or upgrade to feature level "
                    + FeatureRange.KAFKA_PARITY);
        }
        return Optional.empty();
    }

    /** Replicas by partition, the preferred leader first. {@link #check} must have passed. */
    static List<List<Integer>> assign(MetadataImage image, int partitions, int replicationFactor, long seed) {
        List<BrokerRegistration> brokers = new ArrayList<>(image.placeable());
        if (brokers.size() < replicationFactor) {
            List<BrokerRegistration> absent = new ArrayList<>(image.uncordoned());
            absent.removeAll(brokers);
            brokers.addAll(ReplicaPlacement.extend(brokers, absent, replicationFactor - brokers.size(), seed));
        }
        return ReplicaPlacement.place(brokers, partitions, replicationFactor, seed);
    }

    private static Optional<FlotillaError> error(String message) {
        return Optional.of(FlotillaError.notApplied(ErrorCode.INVALID_REPLICATION_FACTOR, message));
    }
}
