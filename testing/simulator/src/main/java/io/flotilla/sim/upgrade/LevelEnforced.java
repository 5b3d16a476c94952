package io.flotilla.sim.upgrade;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.SchemaServiceGrpc;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.PendingViolations;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.rpc.CallObserver;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A call that needs a higher feature level than the committed one fails with UNSUPPORTED_VERSION, is not applied, and
 * names that level; only a retriable error may take its place. No call is refused for a level that every broker has
 * applied, or that was committed before the broker started. It sees the final status of every call in the run.
 */
public final class LevelEnforced implements Predicate, CallObserver {
    private static final Pattern NEEDED_LEVEL = Pattern.compile("needs? feature level (\\d+)");

    private final ClusterView cluster;
    private final PendingViolations violations;
    private final Consumer<String> count;

    /** By node, the highest level that it has applied, or that was committed while it was down. */
    private final Map<Integer, Integer> knownLevels = new TreeMap<>();

    /** The lowest of {@link #knownLevels}, because a broker may pass on another one's refusal. */
    private int levelKnownToAll;

    /** @param count increments an activity count */
    public LevelEnforced(ClusterView cluster, int initialLevel, PendingViolations violations, Consumer<String> count) {
        this.cluster = cluster;
        this.violations = violations;
        this.count = count;
        this.levelKnownToAll = initialLevel;
    }

    /** As docs/operate/upgrading.md lists them. */
    private static int levelOf(String service, String method) {
        return switch (service) {
            case TransactionServiceGrpc.SERVICE_NAME -> 10;
            case KvServiceGrpc.SERVICE_NAME -> 12;
            case QueuesServiceGrpc.SERVICE_NAME -> 15;
            case SchemaServiceGrpc.SERVICE_NAME -> 17;
            case StreamServiceGrpc.SERVICE_NAME ->
                switch (method) {
                    case "Transact" -> 10;
                    case "Receive", "ReceiveStream", "Acknowledge" -> 11;
                    default -> 0;
                };
            default -> 0;
        };
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        if (levelKnownToAll < cluster.controller().image().featureLevel()) {
            for (NodeView node : cluster.nodes()) {
                MetadataImage known =
                        node.running() ? node.applied() : cluster.controller().image();
                knownLevels.merge(node.id(), known.featureLevel(), Math::max);
            }
            levelKnownToAll = Math.max(levelKnownToAll, Collections.min(knownLevels.values()));
        }
    }

    @Override
    public Consumer<Optional<FlotillaError>> onCall(String service, String method) {
        int knownAtStart = levelKnownToAll;
        int needed = levelOf(service, method);
        return error -> {
            int level = cluster.controller().image().featureLevel();
            if (!isAllowed(error.orElse(null), level > 0 && level < needed ? needed : 0, knownAtStart)) {
                violations.add(
                        name(),
                        "%s/%s ended with %s; level %d is committed, and all brokers had reached %d"
                                .formatted(
                                        service,
                                        method,
                                        error.map(String::valueOf).orElse("OK"),
                                        level,
                                        knownAtStart));
            }
        };
    }

    /** @param missingLevel the level that the call needs; 0 if that is committed */
    private boolean isAllowed(@Nullable FlotillaError error, int missingLevel, int knownAtStart) {
        if (error == null) {
            return missingLevel == 0;
        } else if (error.code() != ErrorCode.UNSUPPORTED_VERSION) { // a broker may validate the request first
            return missingLevel == 0 || error.code().mayPass() || error.code() == ErrorCode.INVALID_REQUEST;
        }
        Matcher matcher = NEEDED_LEVEL.matcher(error.message());
        int named = matcher.find() ? Integer.parseInt(matcher.group(1)) : 0;
        count.accept("upgrade: calls refused below level " + named);
        return missingLevel == 0
                ? named > knownAtStart
                : named == missingLevel && error.outcome() == Outcome.NOT_APPLIED;
    }
}
