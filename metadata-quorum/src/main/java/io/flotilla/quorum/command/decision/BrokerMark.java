package io.flotilla.quorum.command.decision;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.MetadataImage;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the controller remembers about a broker id across failovers. Each mark holds a number, and is stored in the
 * layer {@link BrokerConfigsImage#MARKS}. Feature level 13.
 */
public enum BrokerMark {
    /** With auto.balance.enable, the broker joined, or lost replicas while it was down, at this revision. */
    JOINED("joined."),
    /** A rebalance that drains the broker was requested at this revision. The mark stays while it has replicas. */
    DRAINING("draining."),
    /** A rebalance was requested at this revision. Set only on {@link BrokerConfigsImage#ALL}. */
    REQUESTED("requested."),
    /** The broker registered with this many bytes of heap. Feature level 15. */
    HEAP(BrokerConfigsImage.HEAP_MARK),
    /** The broker was unregistered, and had this epoch. */
    UNREGISTERED("unregistered.");

    private final String prefix;

    BrokerMark(String prefix) {
        this.prefix = prefix;
    }

    /** The values by broker id. */
    public SortedMap<Integer, Long> all(MetadataImage image) {
        SortedMap<Integer, Long> values = new TreeMap<>();
        image.brokerConfigs().of(BrokerConfigsImage.MARKS).forEach((key, value) -> {
            if (key.startsWith(prefix)) {
                values.put(Integer.valueOf(key.substring(prefix.length())), Long.valueOf(value));
            }
        });
        return values;
    }

    public Optional<Long> of(MetadataImage image, int broker) {
        return Optional.ofNullable(
                        image.brokerConfigs().of(BrokerConfigsImage.MARKS).get(prefix + broker))
                .map(Long::valueOf);
    }

    public void set(Draft draft, int broker, long value) {
        if (!of(draft.image(), broker).equals(Optional.of(value))) {
            draft.add(new MetadataRecord.BrokerConfigSet(
                    BrokerConfigsImage.MARKS, prefix + broker, Optional.of(Long.toString(value))));
        }
    }

    public void clear(Draft draft, int broker) {
        if (of(draft.image(), broker).isPresent()) {
            draft.add(new MetadataRecord.BrokerConfigSet(BrokerConfigsImage.MARKS, prefix + broker, Optional.empty()));
        }
    }
}
