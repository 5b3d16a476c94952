package io.flotilla.quorum.command;

import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Registers one run of a broker process, and in the same revision ends what earlier runs had: memberships of ISRs,
 * leaderships, and where their logs cannot be trusted, places in the ELR (R6).
 */
final class RegisterBroker {
    private RegisterBroker() {}

    static Decision decide(MetadataImage image, RegisterBrokerRequest request) {
        IncarnationId incarnation = Ids.incarnation(request.getIncarnation());
        Optional<BrokerRegistration> previous = image.brokers().broker(request.getBrokerId());
        Optional<FlotillaError> defect = defect(image, request)
                .or(() -> previous.flatMap(earlier -> defectAgainst(earlier, incarnation, request)));
        if (defect.isPresent()) {
            return Decision.reject(defect.get());
        }
        if (previous.isPresent() && previous.get().incarnation().equals(incarnation)) {
            return Decision.answer(answer(previous.get().epoch()));
        }
        Optional<FlotillaError> staleMetadata = staleMetadata(image, previous, request);
        if (staleMetadata.isPresent()) {
            return Decision.reject(staleMetadata.get());
        }
        Draft draft = new Draft(image);
        List<IncarnationId> earlierRuns = earlierRuns(previous, request, incarnation);
        Kept kept = previous.map(earlier -> kept(earlier, request)).orElse(Kept.ALL);
        BrokerRegistration fresh =
                registration(request, incarnation, earlierRuns, draft.nextRevision(), kept == Kept.SOME);
        draft.add(new BrokerSet(fresh));
        previous.ifPresent(earlier -> endEarlierRun(draft, earlier, request, kept == Kept.NONE));
        return draft.accept(answer(draft.nextRevision()));
    }

    private static CommandResult answer(long epoch) {
        return CommandResult.newBuilder()
                .setRegisterBroker(RegisterBrokerResponse.newBuilder()
                        .setBrokerEpoch(epoch)
                        .setRevision(epoch))
                .build();
    }

    private static Optional<FlotillaError> defect(MetadataImage image, RegisterBrokerRequest request) {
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
     * Rejects a broker whose logs depend on changes that this metadata lacks: it would allocate their producer ids and
     * epochs again. The revision alone is not enough, since restored metadata advances when it fences brokers. An epoch
     * from before the last recovery may be unknown, because the recovery skipped it.
     */
    private static Optional<FlotillaError> staleMetadata(
            MetadataImage image, Optional<BrokerRegistration> previous, RegisterBrokerRequest request) {
        if (image.featureLevel() < FeatureRange.KAFKA_PARITY) {
            return Optional.empty();
        }
        long epoch = request.getPreviousBrokerEpoch();
        String lacking;
        if (request.getPreviousRevision() > image.revision()) {
            lacking = "revision " + request.getPreviousRevision();
        } else if (request.getPreviousNextProducerId() > image.nextProducerId()) {
            lacking = "producer ids up to " + (request.getPreviousNextProducerId() - 1);
        } else if (epoch > previous.map(BrokerRegistration::epoch).orElse(0L)
                && MetadataImage.recoveriesBefore(epoch) >= MetadataImage.recoveriesBefore(image.revision())) {
            lacking = "broker epoch " + epoch;
        } else {
            return Optional.empty();
        }
        return refused(
                ErrorCode.INVALID_REQUEST,
                "the logs of broker " + request.getBrokerId() + " are newer than the controller's metadata (revision "
                        + image.revision() + "), which lacks " + lacking + ". If the metadata directory was restored"
                        + " or emptied, stop the controller and run flotilla metadata-quorum recover on it"
                        + " (docs/operate/recovery.md, \"Restore the metadata from a copy\"). Otherwise check that"
                        + " log.dirs belongs to this cluster");
    }

    /**
     * Runs before this one: those that the controller knows, and those that only marked the disks, because they ended
     * before they were heard.
     */
    private static List<IncarnationId> earlierRuns(
            Optional<BrokerRegistration> previous, RegisterBrokerRequest request, IncarnationId incarnation) {
        Set<IncarnationId> runs = new LinkedHashSet<>();
        previous.ifPresent(earlier -> runs.addAll(earlier.earlierRuns()));
        request.getLogDirsList()
                .forEach(dir -> newest(dir.getIncarnationsList()).stream()
                        .map(Ids::incarnation)
                        .forEach(runs::add));
        previous.ifPresent(earlier -> runs.add(earlier.incarnation()));
        runs.remove(incarnation);
        return newest(List.copyOf(runs));
    }

    private static <T> List<T> newest(List<T> runs) {
        return runs.subList(Math.max(0, runs.size() - BrokerRegistration.EARLIER_RUNS_MAX), runs.size());
    }

    /**
     * Two processes with one id. A mark that lists the registered run was written to the same disks after that run's
     * own, and the lock on the disks lets only one process at a time write it: the earlier run is over, and a fast
     * reboot need not wait for its session. A fenced run is replaced by anyone but those before it, whose requests may
     * have waited in a controller that stood still: such a request knows nothing of the later mark, as if the disks
     * were others, and would have all logs count as lost. What is left is a process on other disks while the registered
     * one may be alive: a copied configuration, most likely.
     */
    private static Optional<FlotillaError> defectAgainst(
            BrokerRegistration earlier, IncarnationId incarnation, RegisterBrokerRequest request) {
        if (earlier.earlierRuns().contains(incarnation)) {
            return refused(
                            ErrorCode.DUPLICATE_BROKER_REGISTRATION,
                            "this process of broker " + request.getBrokerId() + " (incarnation " + incarnation
                                    + ") was superseded by a newer registration (incarnation " + earlier.incarnation()
                                    + "); if both processes are running, give one of them a different node.id")
                    .map(error -> error.withRetryAfterMs(1000)); // without a delay the broker would lock its log.dirs
        }
        boolean sameRun = earlier.incarnation().equals(incarnation);
        boolean laterRun = request.getLogDirsList().stream().anyMatch(dir -> marked(dir, earlier.incarnation()));
        if (sameRun || laterRun || earlier.fenced()) {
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
            List<IncarnationId> earlierRuns,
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
                earlierRuns,
                true,
                false,
                directoryMissing);
    }

    private static void endEarlierRun(
            Draft draft, BrokerRegistration earlier, RegisterBrokerRequest request, boolean gone) {
        int broker = earlier.brokerId();
        boolean clean = request.getCleanStart() && request.getPreviousBrokerEpoch() == earlier.epoch();
        draft.changePartitions((settings, state) -> {
            boolean trusted = !gone && !distrusts(settings, clean);
            boolean concerned = trusted
                    ? takesPart(state, broker)
                    : involved(state, broker) || (gone && state.replicaIds().contains(broker));
            if (!concerned) {
                return Optional.empty();
            }
            PartitionChange change = draft.changeOf(settings, state);
            if (gone) {
                change.gone(broker).losesLog(broker, draft.nextRevision());
            } else if (distrusts(settings, clean)) {
                change.distrusted(broker);
            } else {
                change.leaves(broker);
            }
            return Optional.of(state.leader() == broker ? change.endsLeadership() : change);
        });
    }

    private static boolean distrusts(TopicSettings settings, boolean clean) {
        return settings.durability() == Durability.REPLICATED && !clean;
    }

    /**
     * Whether a broker whose logs are trusted has anything to give up; mostly its stop, or its fencing, has seen to it.
     */
    private static boolean takesPart(PartitionState state, int broker) {
        return state.isr().contains(broker) || state.leader() == broker;
    }

    private static boolean involved(PartitionState state, int broker) {
        return takesPart(state, broker) || state.elr().contains(broker) || state.lastKnownLeader() == broker;
    }

    /** Of the directories that the earlier run had. */
    private enum Kept {
        ALL,
        /**
         * Some, and no others; or all, of a run that was itself without some and has not served. A log that is in none
         * of them was in a missing one. The broker reports those replicas, once it has the metadata, before it serves.
         */
        SOME,
        /** None, or not in a state that can be trusted: all logs are gone. */
        NONE
    }

    /**
     * An old mark means that a disk was rolled back, and with it perhaps what tells where the logs are. A directory
     * that the earlier run did not have may hold old logs of partitions whose newer ones are missing now.
     */
    private static Kept kept(BrokerRegistration earlier, RegisterBrokerRequest request) {
        Set<DirectoryId> missing = new TreeSet<>(earlier.logDirs());
        boolean others = false;
        for (LogDirReport directory : request.getLogDirsList()) {
            if (!missing.remove(Ids.directory(directory.getDirectoryId()))) {
                others = true;
            } else if (!marked(directory, earlier.incarnation())) {
                return Kept.NONE;
            }
        }
        if (missing.isEmpty() && !earlier.directoryMissing()) {
            return Kept.ALL;
        }
        return others || missing.size() == earlier.logDirs().size() ? Kept.NONE : Kept.SOME;
    }

    private static boolean marked(LogDirReport directory, IncarnationId incarnation) {
        return directory.getIncarnationsList().contains(Ids.bytes(incarnation));
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
