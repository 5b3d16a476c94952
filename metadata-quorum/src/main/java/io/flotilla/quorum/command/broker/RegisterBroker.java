package io.flotilla.quorum.command.broker;

import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.MetadataRecords;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.proto.internal.v1.LogDirReport;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.flotilla.proto.internal.v1.RegisterBrokerResponse;
import io.flotilla.quorum.command.admin.StoreSettings;
import io.flotilla.quorum.command.decision.BrokerMark;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import io.flotilla.quorum.command.decision.PartitionChange;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Registers a broker incarnation. In the same revision, it removes the previous incarnation from ISRs and leaderships,
 * and from the ELR where its logs cannot be trusted (R6).
 */
public final class RegisterBroker {
    private RegisterBroker() {}

    public static Decision decide(MetadataImage image, RegisterBrokerRequest request) {
        IncarnationId incarnation = Ids.incarnation(request.getIncarnation());
        Optional<BrokerRegistration> previous = image.brokers().broker(request.getBrokerId());
        Optional<FlotillaError> invalid = validate(image, request)
                .or(() -> previous.flatMap(earlier -> checkDuplicate(earlier, incarnation, request)));
        if (invalid.isPresent()) {
            return Decision.reject(invalid.get());
        }
        if (previous.isPresent() && previous.get().incarnation().equals(incarnation)) {
            return Decision.response(response(previous.get().epoch()));
        }
        Optional<FlotillaError> staleMetadata = staleMetadata(image, request);
        if (staleMetadata.isPresent()) {
            return Decision.reject(staleMetadata.get());
        }
        Draft draft = new Draft(image);
        List<IncarnationId> previousIncarnations = previousIncarnations(previous, request, incarnation);
        KeptDirectories kept = previous.map(earlier -> keptDirectories(earlier, request, image.featureLevel()))
                .orElse(KeptDirectories.ALL);
        BrokerRegistration fresh = registration(
                request, incarnation, previousIncarnations, draft.nextRevision(), kept == KeptDirectories.SOME);
        if (previous.isEmpty() && image.featureLevel() >= FeatureRange.BROKER_REMOVAL) {
            BrokerMark.UNREGISTERED.clear(draft, request.getBrokerId());
            if (image.topics().partitionCount() > 0
                    && Boolean.parseBoolean(
                            image.brokerConfigs().value(BrokerConfigsImage.ALL, BrokerConfigKey.AUTO_BALANCE_ENABLE))) {
                BrokerMark.JOINED.set(draft, request.getBrokerId(), draft.nextRevision());
            }
        }
        if (image.featureLevel() >= FeatureRange.REGISTERED_HEAP && request.getHeapBytes() > 0) {
            BrokerMark.HEAP.set(draft, request.getBrokerId(), request.getHeapBytes());
        }
        draft.add(new BrokerSet(fresh));
        previous.ifPresent(earlier -> fencePreviousIncarnation(draft, earlier, request, kept == KeptDirectories.NONE));
        StoreSettings.register(draft, request.getStaticConfig(), previous.isPresent() && kept != KeptDirectories.NONE);
        return draft.accept(response(draft.nextRevision()));
    }

    private static CommandResult response(long epoch) {
        return CommandResult.newBuilder()
                .setRegisterBroker(RegisterBrokerResponse.newBuilder()
                        .setBrokerEpoch(epoch)
                        .setRevision(epoch))
                .build();
    }

    private static Optional<FlotillaError> validate(MetadataImage image, RegisterBrokerRequest request) {
        if (!request.getClusterId().isEmpty() && !request.getClusterId().equals(image.clusterId())) {
            return refused(
                    ErrorCode.INCONSISTENT_CLUSTER_ID,
                    "broker " + request.getBrokerId() + " belongs to cluster " + request.getClusterId()
                            + ", but this is cluster " + image.clusterId()
                            + "; check its log.dirs and its controller.quorum.voters");
        }
        if (request.getBrokerId() < 0) {
            return refused(ErrorCode.INVALID_REQUEST, "broker id " + request.getBrokerId() + " is negative");
        }
        for (String listener : List.of(BrokerRegistration.CLIENT_LISTENER, BrokerRegistration.INTERNAL_LISTENER)) {
            if (!request.containsListeners(listener)) {
                return refused(
                        ErrorCode.INVALID_REQUEST,
                        "broker " + request.getBrokerId() + " registers without a " + listener + " listener");
            }
        }
        if (request.getFeatureLevelMin() > image.featureLevel()
                || request.getFeatureLevelMax() < image.featureLevel()) {
            return refused(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "broker " + request.getBrokerId() + " supports feature levels " + request.getFeatureLevelMin()
                            + " to " + request.getFeatureLevelMax() + ", but the cluster runs at "
                            + image.featureLevel() + "; run a version that supports it");
        }
        return Optional.empty();
    }

    /**
     * Rejects a broker whose logs are newer than this metadata, for example after a restore from a backup: the
     * controller would reuse producer ids and epochs.
     */
    private static Optional<FlotillaError> staleMetadata(MetadataImage image, RegisterBrokerRequest request) {
        if (image.featureLevel() < FeatureRange.KAFKA_PARITY) {
            return Optional.empty();
        }
        Optional<String> missing = BrokerPosition.of(request).missingFrom(image);
        return missing.flatMap(lacking -> refused(
                ErrorCode.INVALID_REQUEST,
                "the logs of broker " + request.getBrokerId()
                        + " are newer than the controller's metadata (revision "
                        + image.revision() + "), which lacks " + lacking
                        + ". If the metadata directory was restored"
                        + " or emptied, stop the controller and run flotilla metadata-quorum recover on it"
                        + " (docs/operate/recovery.md, \"Restore the metadata from a copy\"). Otherwise check that"
                        + " log.dirs belongs to this cluster"));
    }

    /**
     * Returns the previous incarnations: those in the metadata, and those recorded only in the log directories because
     * they stopped before registering.
     */
    private static List<IncarnationId> previousIncarnations(
            Optional<BrokerRegistration> previous, RegisterBrokerRequest request, IncarnationId incarnation) {
        Set<IncarnationId> incarnations = new LinkedHashSet<>();
        previous.ifPresent(earlier -> incarnations.addAll(earlier.previousIncarnations()));
        request.getLogDirsList()
                .forEach(dir -> newest(dir.getIncarnationsList()).stream()
                        .map(Ids::incarnation)
                        .forEach(incarnations::add));
        previous.ifPresent(earlier -> incarnations.add(earlier.incarnation()));
        incarnations.remove(incarnation);
        return newest(List.copyOf(incarnations));
    }

    private static <T> List<T> newest(List<T> incarnations) {
        return incarnations.subList(
                Math.max(0, incarnations.size() - BrokerRegistration.PREVIOUS_INCARNATIONS_MAX), incarnations.size());
    }

    /**
     * Rejects a second process with the same broker id.
     *
     * <p>If a log directory lists the registered incarnation, this process locked the directory after it, so that
     * incarnation has stopped and a fast restart need not wait for its session to expire.
     *
     * <p>A fenced incarnation can be replaced by any other except an older one, whose request may have been delayed in
     * a paused controller. That request does not list the newer incarnation, so accepting it would mark all logs as
     * lost.
     *
     * <p>Otherwise the process has other disks while the registered one may be alive, most likely a copied
     * configuration.
     */
    private static Optional<FlotillaError> checkDuplicate(
            BrokerRegistration earlier, IncarnationId incarnation, RegisterBrokerRequest request) {
        if (earlier.previousIncarnations().contains(incarnation)) {
            return refused(
                            ErrorCode.DUPLICATE_BROKER_REGISTRATION,
                            "this process of broker " + request.getBrokerId() + " (incarnation " + incarnation
                                    + ") was superseded by a newer registration (incarnation " + earlier.incarnation()
                                    + "); if both processes are running, give one of them a different node.id")
                    .map(error -> error.withRetryAfterMs(1000)); // else the broker marks its log.dirs as a duplicate's
        }
        boolean sameIncarnation = earlier.incarnation().equals(incarnation);
        boolean laterIncarnation =
                request.getLogDirsList().stream().anyMatch(dir -> listsIncarnation(dir, earlier.incarnation()));
        if (sameIncarnation || laterIncarnation || earlier.fenced()) {
            return Optional.empty();
        }
        FlotillaError error = FlotillaError.notApplied(
                ErrorCode.DUPLICATE_BROKER_REGISTRATION,
                "broker " + request.getBrokerId() + " is registered by another process with other log directories"
                        + " (incarnation " + earlier.incarnation()
                        + "), which is not fenced; give one of them a different node.id, or wait for the other"
                        + " session to expire");
        return Optional.of(error.withRetryAfterMs(1000));
    }

    private static BrokerRegistration registration(
            RegisterBrokerRequest request,
            IncarnationId incarnation,
            List<IncarnationId> previousIncarnations,
            long epoch,
            boolean directoryMissing) {
        return new BrokerRegistration(
                request.getBrokerId(),
                incarnation,
                epoch,
                request.getRack().isEmpty() ? Optional.empty() : Optional.of(request.getRack()),
                MetadataRecords.endpoints(request.getListenersMap()),
                new FeatureRange(request.getFeatureLevelMin(), request.getFeatureLevelMax()),
                request.getLogDirsList().stream()
                        .map(dir -> Ids.directory(dir.getDirectoryId()))
                        .toList(),
                previousIncarnations,
                true,
                false,
                directoryMissing);
    }

    private static void fencePreviousIncarnation(
            Draft draft, BrokerRegistration earlier, RegisterBrokerRequest request, boolean gone) {
        int broker = earlier.brokerId();
        boolean clean = request.getCleanStart() && request.getPreviousBrokerEpoch() == earlier.epoch();
        draft.changePartitions((settings, state) -> {
            boolean trusted = !gone && !distrusts(settings, clean);
            boolean concerned = trusted
                    ? isLeaderOrInIsr(state, broker)
                    : involved(state, broker) || (gone && state.replicaIds().contains(broker));
            if (!concerned) {
                return Optional.empty();
            }
            PartitionChange change = draft.changeOf(settings, state);
            if (gone) {
                change.removeLostReplica(broker).markLogLost(broker, draft.nextRevision());
            } else if (distrusts(settings, clean)) {
                change.removeFromIsrAndElr(broker);
            } else {
                change.removeFromIsr(broker);
            }
            return Optional.of(state.leader() == broker ? change.forceElection() : change);
        });
    }

    private static boolean distrusts(TopicSettings settings, boolean clean) {
        return settings.durability() == Durability.REPLICATED && !clean;
    }

    /** Whether the broker is still the leader or in the ISR; usually its shutdown or fencing has removed it. */
    private static boolean isLeaderOrInIsr(PartitionState state, int broker) {
        return state.isr().contains(broker) || state.leader() == broker;
    }

    private static boolean involved(PartitionState state, int broker) {
        return isLeaderOrInIsr(state, broker) || state.elr().contains(broker) || state.lastKnownLeader() == broker;
    }

    /** Which log directories of the previous incarnation the broker still has. */
    private enum KeptDirectories {
        ALL,
        /**
         * A directory is missing, now or since a previous incarnation that was never unfenced, and any new one is
         * unused. Before it serves, the broker reports each replica whose log it cannot find as lost.
         */
        SOME,
        /** None, or they cannot be trusted: all logs count as lost. */
        NONE
    }

    /**
     * Returns NONE if a known directory does not list the previous incarnation, because it was then rolled back. Also
     * if one is missing and a new one has been used before, because that may hold stale copies of the missing logs.
     */
    private static KeptDirectories keptDirectories(
            BrokerRegistration earlier, RegisterBrokerRequest request, int featureLevel) {
        Set<DirectoryId> missing = new TreeSet<>(earlier.logDirs());
        boolean others = false;
        for (LogDirReport directory : request.getLogDirsList()) {
            if (!missing.remove(Ids.directory(directory.getDirectoryId()))) {
                others |= !directory.getUnused() || featureLevel < FeatureRange.DISK_REPLACEMENT;
            } else if (!listsIncarnation(directory, earlier.incarnation())) {
                return KeptDirectories.NONE;
            }
        }
        if (missing.isEmpty() && !earlier.directoryMissing()) {
            return KeptDirectories.ALL;
        }
        return others || missing.size() == earlier.logDirs().size() ? KeptDirectories.NONE : KeptDirectories.SOME;
    }

    private static boolean listsIncarnation(LogDirReport directory, IncarnationId incarnation) {
        return directory.getIncarnationsList().contains(Ids.bytes(incarnation));
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
