package io.flotilla.quorum.command.admin;

import io.flotilla.model.image.MetadataImage;
import java.util.List;
import java.util.Optional;

/** Validates explicit replica assignments. */
final class Assignments {
    private Assignments() {}

    /** Returns why a new partition cannot have these replicas, or empty if it can. */
    static Optional<String> validateNew(MetadataImage image, List<Integer> replicas) {
        Optional<String> invalid = validate(image, replicas, List.of());
        if (invalid.isPresent()) {
            return invalid;
        }
        return replicas.stream().anyMatch(image.brokers()::eligible)
                ? Optional.empty()
                : Optional.of("none of the brokers " + replicas + " is in service");
    }

    /**
     * Returns why a partition cannot be assigned these replicas, or empty if it can.
     *
     * @param present brokers that already host a replica, and so may be cordoned or unregistered
     */
    static Optional<String> validate(MetadataImage image, List<Integer> replicas, List<Integer> present) {
        if (replicas.isEmpty()) {
            return Optional.of("has no replicas; at least one broker is needed");
        }
        if (replicas.stream().distinct().count() != replicas.size()) {
            return Optional.of("replicas " + replicas + " name a broker twice");
        }
        for (int id : replicas) {
            if (!present.contains(id) && image.brokers().broker(id).isEmpty()) {
                return Optional.of("broker " + id + " is not registered");
            }
            if (!present.contains(id) && image.brokerConfigs().cordons(id)) {
                return Optional.of(
                        "broker " + id + " is cordoned and gets no new replicas; name another, or uncordon it");
            }
        }
        return Optional.empty();
    }
}
