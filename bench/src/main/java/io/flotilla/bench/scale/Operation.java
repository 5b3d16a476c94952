package io.flotilla.bench.scale;

import io.flotilla.bench.cluster.Variant;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** The operations, in the order in which they run. Those before {@link #CREATE} leave nothing behind. */
enum Operation {
    CONNECTIONS,
    GRPC_CONNECTIONS,
    WATCHERS,
    SEGMENTS,
    CREATE,
    FILL,
    METADATA,
    FAILOVER,
    RESTART,
    LEADERS,
    READ,
    DELETE_RECORDS,
    RETENTION;

    /** Adds the operations that the chosen ones need, and removes those that the cluster does not support. */
    static Set<Operation> plan(Collection<Operation> chosen, Variant variant, int nodes) {
        Set<Operation> plan = EnumSet.copyOf(chosen);
        if (plan.stream().anyMatch(operation -> operation.compareTo(CREATE) > 0)) {
            plan.addAll(List.of(CREATE, FILL));
        }
        if (plan.contains(FAILOVER) || plan.contains(RESTART) || plan.contains(LEADERS)) {
            plan.addAll(List.of(FAILOVER, RESTART, READ));
        }
        if (nodes == 1) {
            plan.removeAll(List.of(FAILOVER, LEADERS));
        }
        if (variant == Variant.KAFKA) {
            plan.removeAll(List.of(GRPC_CONNECTIONS, WATCHERS));
        }
        return plan;
    }

    /** Whether the later operations are skipped if this one fails. */
    boolean isPrerequisite() {
        return this == CREATE || this == FILL || this == RESTART;
    }

    boolean restartsNode() {
        return this == SEGMENTS || this == RESTART;
    }

    /** The name used in arguments and results. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
