package io.flotilla.quorum.rpc;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ListenerSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.BeginShutdownCommand;
import io.flotilla.proto.internal.v1.BrokerHealth;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.FenceBrokersCommand;
import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.proto.internal.v1.HeartbeatResponse;
import io.flotilla.proto.internal.v1.LostReplica;
import io.flotilla.proto.internal.v1.ReportLostReplicasCommand;
import io.flotilla.proto.internal.v1.UnfenceBrokerCommand;
import io.flotilla.quorum.command.broker.BrokerPosition;
import io.flotilla.quorum.command.decision.BrokerMark;
import io.flotilla.quorum.feed.CommittedMetadata;
import io.flotilla.quorum.liveness.BrokerSessions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The brokers' open heartbeat streams. Compares each broker's requested state with the committed metadata to derive the
 * next command and the response. A response is sent for each heartbeat, and pushed as soon as it changes. Owned by the
 * active controller's loop.
 */
final class BrokerStreams {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerStreams.class);
    private static final String WEAK_LISTENER = "a client listener is weaker than the cluster requires";
    /** Bounds the size of one command; the remaining replicas follow once it is committed. */
    private static final int LOST_REPLICAS_PER_COMMAND_MAX = 10_000;

    private final CommittedMetadata metadata;
    private final BrokerSessions sessions;
    private final BiPredicate<String, Command.Builder> submit;
    private final Map<Integer, BrokerStream> streams = new TreeMap<>();
    private BrokerConfigsImage checkedConfigs = BrokerConfigsImage.EMPTY;
    private List<Integer> closedBrokers = List.of();

    /** @param submit submits a command; returns false if one with the same purpose is in flight */
    BrokerStreams(CommittedMetadata metadata, BrokerSessions sessions, BiPredicate<String, Command.Builder> submit) {
        this.metadata = metadata;
        this.sessions = sessions;
        this.submit = submit;
    }

    /** Handles a heartbeat from a broker with a valid session. */
    void onHeartbeat(HeartbeatCall call, HeartbeatRequest request) {
        BrokerStream known = streams.get(request.getBrokerId());
        BrokerStream stream = known != null && known.call == call ? known : open(call, request);
        stream.last = request;
        stream.outdated = false;
        registration(stream).ifPresent(broker -> {
            advance(stream, broker);
            respond(stream, broker, true);
        });
        respondToPendingShutdowns();
    }

    private BrokerStream open(HeartbeatCall call, HeartbeatRequest first) {
        LOG.info("broker {} (epoch {}) opened its heartbeat stream", first.getBrokerId(), first.getBrokerEpoch());
        BrokerStream stream = new BrokerStream(call, first);
        BrokerStream replaced = streams.put(first.getBrokerId(), stream);
        if (replaced != null) {
            replaced.call.refuse(
                    FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "the broker opened another heartbeat stream"));
        }
        return stream;
    }

    /** A controlled shutdown may have been waiting for another broker to apply a revision. */
    private void respondToPendingShutdowns() {
        for (BrokerStream waiting : List.copyOf(streams.values())) {
            if (waiting.last.getWantShutdown()) {
                registration(waiting).ifPresent(broker -> respond(waiting, broker, false));
            }
        }
    }

    /**
     * Responds with STALE_BROKER_EPOCH or BROKER_ID_NOT_REGISTERED, or with NOT_CONTROLLER if the epoch is missing from
     * this node's metadata.
     */
    void rejectUnknownEpoch(HeartbeatCall call, HeartbeatRequest request) {
        MetadataImage image = metadata.image();
        if (new BrokerPosition(request.getBrokerId(), request.getBrokerEpoch(), 0, 0).isEpochMissingFrom(image)) {
            call.refuse(FlotillaError.notApplied(
                    ErrorCode.NOT_CONTROLLER,
                    "the broker registered at revision " + request.getBrokerEpoch() + ", which this node at revision "
                            + image.revision() + " lacks, so another controller is active or metadata was lost"));
            return;
        }
        boolean unregistered =
                BrokerMark.UNREGISTERED.of(image, request.getBrokerId()).isPresent();
        String known = image.brokers()
                .broker(request.getBrokerId())
                .map(broker -> "registered with epoch " + broker.epoch())
                .orElse("not registered");
        call.respond(HeartbeatResponse.newBuilder()
                .setFenced(true)
                .setRevision(image.revision())
                .setError(Errors.toMessage(
                        unregistered
                                ? FlotillaError.notApplied(
                                        ErrorCode.BROKER_ID_NOT_REGISTERED,
                                        "broker " + request.getBrokerId()
                                                + " was unregistered; it joins the cluster again if it is restarted")
                                : FlotillaError.notApplied(
                                        ErrorCode.STALE_BROKER_EPOCH,
                                        "broker " + request.getBrokerId() + " is " + known + ", not with epoch "
                                                + request.getBrokerEpoch()
                                                + "; a newer incarnation has replaced this process, or a recovery of"
                                                + " the metadata has lost its registration")))
                .build());
    }

    /** Re-evaluates every stream after a metadata change. */
    void changed() {
        for (BrokerStream stream : List.copyOf(streams.values())) {
            registration(stream).ifPresent(broker -> {
                // Acting on a request from before the fencing would undo it, so wait for a new heartbeat.
                stream.outdated |= broker.fenced() && !stream.lastResponse.getFenced();
                if (!stream.outdated) {
                    advance(stream, broker);
                }
                respond(stream, broker, false);
            });
        }
    }

    /** The latest health report of each connected broker. */
    Map<Integer, BrokerHealth> health() {
        Map<Integer, BrokerHealth> reports = new TreeMap<>();
        streams.forEach(
                (id, stream) -> registration(stream).ifPresent(broker -> reports.put(id, stream.last.getHealth())));
        return reports;
    }

    /** Removes a stream. Returns empty if it was already replaced or never sent a heartbeat. */
    Optional<BrokerStream> closed(HeartbeatCall call) {
        Optional<BrokerStream> stream =
                streams.values().stream().filter(open -> open.call == call).findFirst();
        stream.ifPresent(open -> streams.remove(open.brokerId()));
        return stream;
    }

    void end(FlotillaError reason) {
        List<BrokerStream> open = List.copyOf(streams.values());
        streams.clear();
        open.forEach(stream -> stream.call.refuse(reason));
    }

    private Optional<BrokerRegistration> registration(BrokerStream stream) {
        return metadata.image()
                .brokers()
                .broker(stream.brokerId())
                .filter(broker -> broker.epoch() == stream.brokerEpoch());
    }

    /** Submits the next command toward the broker's requested state. */
    private void advance(BrokerStream stream, BrokerRegistration broker) {
        HeartbeatRequest state = stream.last;
        int id = broker.brokerId();
        List<LostReplica> lost = state.getLostReplicasList().stream()
                .filter(replica -> isUnrecordedLoss(replica, id))
                .limit(LOST_REPLICAS_PER_COMMAND_MAX)
                .toList();
        if (!lost.isEmpty()) {
            if (submit.test("the report of replicas lost by broker " + id, lost(broker, lost))) {
                LOG.warn("broker {} lost the logs of {} replicas", id, lost.size());
            }
        } else if (state.getWantShutdown() && !broker.shuttingDown()) {
            if (submit.test("the shutdown of broker " + id, shutdown(broker))) {
                LOG.info("broker {} requested a controlled shutdown; moving its partition leaderships", id);
            }
        } else if ((!broker.fenced() || readyToServe(state, broker)) && hasClosedListener(id)) {
            if (!broker.fenced() && submit.test("the fencing of broker " + id, fencing(broker))) {
                LOG.warn("fencing broker {}: {}", id, WEAK_LISTENER);
            }
        } else if (readyToServe(state, broker)) {
            if (submit.test("the unfencing of broker " + id, unfencing(broker))) {
                LOG.info("unfencing broker {} (epoch {}): it has caught up", id, broker.epoch());
            }
        }
    }

    private static Command.Builder lost(BrokerRegistration broker, List<LostReplica> replicas) {
        return Command.newBuilder()
                .setReportLostReplicas(ReportLostReplicasCommand.newBuilder()
                        .setBrokerId(broker.brokerId())
                        .setBrokerEpoch(broker.epoch())
                        .addAllReplicas(replicas));
    }

    private static Command.Builder shutdown(BrokerRegistration broker) {
        return Command.newBuilder()
                .setBeginShutdown(BeginShutdownCommand.newBuilder()
                        .setBrokerId(broker.brokerId())
                        .setBrokerEpoch(broker.epoch()));
    }

    @SuppressWarnings("ReferenceEquality") // images share their unchanged parts
    private boolean hasClosedListener(int broker) {
        MetadataImage image = metadata.image();
        if (image.brokerConfigs() != checkedConfigs) {
            checkedConfigs = image.brokerConfigs();
            closedBrokers = ListenerSettings.keptFenced(image);
        }
        return closedBrokers.contains(broker);
    }

    private static Command.Builder fencing(BrokerRegistration broker) {
        return Command.newBuilder()
                .setFenceBrokers(FenceBrokersCommand.newBuilder()
                        .addBrokers(BrokerToFence.newBuilder()
                                .setBrokerId(broker.brokerId())
                                .setBrokerEpoch(broker.epoch())
                                .setReason(WEAK_LISTENER)));
    }

    private static Command.Builder unfencing(BrokerRegistration broker) {
        return Command.newBuilder()
                .setUnfenceBroker(UnfenceBrokerCommand.newBuilder()
                        .setBrokerId(broker.brokerId())
                        .setBrokerEpoch(broker.epoch()));
    }

    private static boolean readyToServe(HeartbeatRequest state, BrokerRegistration broker) {
        return broker.fenced()
                && !broker.shuttingDown()
                && state.getWantUnfenced()
                && !state.getWantShutdown()
                && state.getRecoveryReported()
                && state.getAppliedRevision() >= broker.epoch();
    }

    /** Whether the report is about the replica's current log, so that the loss is not recorded yet. */
    private boolean isUnrecordedLoss(LostReplica replica, int broker) {
        return metadata.image()
                .topics()
                .partition(new PartitionId(Ids.topic(replica.getTopicId()), replica.getPartition()))
                .filter(state -> state.isCurrentLog(broker, replica.getLogRevision()))
                .isPresent();
    }

    private void respond(BrokerStream stream, BrokerRegistration broker, boolean always) {
        HeartbeatResponse response = buildResponse(stream, broker);
        boolean changed = response.getFenced() != stream.lastResponse.getFenced()
                || response.getMayShutDown() != stream.lastResponse.getMayShutDown();
        if (always || changed) {
            stream.lastResponse = response;
            stream.call.respond(response);
        }
    }

    private HeartbeatResponse buildResponse(BrokerStream stream, BrokerRegistration broker) {
        MetadataImage image = metadata.image();
        HeartbeatResponse.Builder response =
                HeartbeatResponse.newBuilder().setFenced(broker.fenced()).setRevision(image.revision());
        if (!stream.last.getWantShutdown() || !broker.shuttingDown()) {
            return response.build();
        }
        if (stream.leadsNothingSince < 0) {
            int leaderships = image.topics().loads().of(broker.brokerId()).leaderships();
            response.setLeaderships(leaderships);
            stream.leadsNothingSince = leaderships == 0 ? image.revision() : -1;
        }
        if (stream.leadsNothingSince >= 0 && sessions.othersApplied(broker.brokerId(), stream.leadsNothingSince)) {
            if (!stream.lastResponse.getMayShutDown()) {
                LOG.info(
                        "broker {} may shut down: it leads no partitions, and the other brokers have applied"
                                + " the change",
                        broker.brokerId());
            }
            sessions.mayStop(broker.brokerId(), broker.epoch());
            response.setMayShutDown(true);
        }
        return response.build();
    }
}
