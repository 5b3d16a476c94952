package io.flotilla.kafka.api.share;

import io.flotilla.broker.coordinator.share.core.LockAction;
import io.flotilla.broker.coordinator.share.core.RangeAck;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.AcknowledgeType;

/** Converts the acknowledgement batches of one partition, and validates them as Kafka does. */
final class ShareRanges {
    /** By Kafka's acknowledge type. */
    private static final List<LockAction> ACTIONS =
            List.of(LockAction.GAP, LockAction.ACCEPT, LockAction.RELEASE, LockAction.REJECT, LockAction.RENEW);

    final List<RangeAck> ranges = new ArrayList<>();

    /** The first defect; the ranges must not be applied then. */
    Optional<FlotillaError> error = Optional.empty();

    private final boolean mayRenew;

    ShareRanges(boolean mayRenew) {
        this.mayRenew = mayRenew;
    }

    void add(long first, long last, List<Byte> types) {
        error = error.or(() -> defect(first, last, types)
                .flatMap(defect -> ShareMembershipHandler.invalid(
                        "the acknowledgement of offsets " + first + " to " + last + " is invalid: " + defect)));
        if (error.isEmpty()) {
            ranges.add(new RangeAck(
                    first, last, types.stream().map(type -> ACTIONS.get(type)).toList()));
        }
    }

    private Optional<String> defect(long first, long last, List<Byte> types) {
        long previous = ranges.isEmpty() ? -1 : ranges.get(ranges.size() - 1).lastOffset();
        if (first > last || first <= previous) {
            return Optional.of("offsets must ascend from 0, and batches must not overlap");
        } else if (types.isEmpty() || (types.size() > 1 && last - first != types.size() - 1)) {
            return Optional.of("it has " + types.size() + " types; give one, or one for each offset");
        }
        int typeMax = mayRenew ? AcknowledgeType.RENEW.id : AcknowledgeType.REJECT.id;
        return types.stream()
                .filter(type -> type < 0 || type > typeMax)
                .findFirst()
                .map(type -> "it has type " + type + "; use 0 to 3, or 4 with IsRenewAck");
    }
}
