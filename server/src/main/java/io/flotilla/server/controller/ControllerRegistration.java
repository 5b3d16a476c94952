package io.flotilla.server.controller;

import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.ControllerProxyServiceGrpc;
import io.flotilla.proto.internal.v1.ForwardRegistrationRequest;
import io.flotilla.proto.internal.v1.RegisterControllerRequest;
import io.flotilla.proto.internal.v1.UnregisterControllersCommand;
import io.flotilla.quorum.feed.CommittedMetadata;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.rpc.Commands;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.StaticConfigs;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the static configs of controller-only nodes current in the metadata: such a node registers its own, and the
 * active controller drops those of nodes that have left the quorum. Polled by one thread, which it never blocks.
 */
final class ControllerRegistration {
    static final int POLL_MS = 500;

    private static final long TIMEOUT_MS = 3_000;
    private static final Logger LOG = LoggerFactory.getLogger(ControllerRegistration.class);

    private final StaticConfigs statics;
    private final RegisterControllerRequest request;
    private final CommittedMetadata metadata;
    private final Commands commands;
    private final Function<Endpoint, ManagedChannel> channels;
    private int attempts;
    private MetadataImage checked = MetadataImage.EMPTY;

    /** Call it before Raft formats an empty metadata directory. */
    ControllerRegistration(
            NodeConfig config,
            CommittedMetadata metadata,
            Commands commands,
            Function<Endpoint, ManagedChannel> channels)
            throws IOException {
        this.statics = new StaticConfigs(config);
        this.request = RegisterControllerRequest.newBuilder()
                .setClusterId(config.clusterId())
                .setStaticConfig(statics.report())
                .setKeptStorage(MetadataRaft.isFormatted(config.quorum().metadataDir()))
                .build();
        this.metadata = metadata;
        this.commands = commands;
        this.channels = channels;
    }

    void poll(MetadataRaft member) {
        MetadataImage image = metadata.image();
        if (!ClusterSettings.isInForce(image) || !member.isReady() || !member.isVoter()) {
            return;
        }
        if (member.isLeader()) {
            dropFormerVoters(image, member.voterIds());
        }
        if (request.getStaticConfig().getBroker() || checked.brokerConfigs().equals(image.brokerConfigs())) {
            return;
        }
        if (statics.isRegisteredIn(image)) {
            statics.logDrift(image);
            checked = image;
        } else if (member.isLeader()) {
            submit(Command.newBuilder().setRegisterController(request));
        } else {
            sendThroughBroker(image.brokers().eligible());
        }
    }

    /** This node may not know the active controller's INTERNAL listener, but every broker does. */
    private void sendThroughBroker(List<BrokerRegistration> brokers) {
        if (brokers.isEmpty()) {
            return;
        }
        brokers.get(Math.floorMod(attempts++, brokers.size()))
                .listener(BrokerRegistration.INTERNAL_LISTENER)
                .map(channels)
                .ifPresent(channel -> CallTimeout.set(ControllerProxyServiceGrpc.newFutureStub(channel), TIMEOUT_MS)
                        .forwardRegistration(ForwardRegistrationRequest.newBuilder()
                                .setRequest(request)
                                .build())
                        .addListener(channel::shutdownNow, MoreExecutors.directExecutor()));
    }

    private void dropFormerVoters(MetadataImage image, List<Integer> voters) {
        List<StaticConfig> files = StaticConfig.allIn(image);
        List<Integer> gone = files.stream()
                .map(StaticConfig::nodeId)
                .filter(id -> !voters.contains(id) && image.brokers().broker(id).isEmpty())
                .toList();
        if (!gone.isEmpty() && gone.size() < files.size()) {
            submit(Command.newBuilder()
                    .setUnregisterControllers(
                            UnregisterControllersCommand.newBuilder().addAllNodeIds(gone)));
        }
    }

    /** The next poll repeats a command that fails. */
    private void submit(Command.Builder command) {
        commands.submit(command.build()).whenComplete((result, failure) -> {
            if (failure != null) {
                LOG.debug("{} failed: {}", command.getCommandCase(), failure.toString());
            }
        });
    }
}
