package io.flotilla.server.controller;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.IntroduceRequest;
import io.flotilla.proto.internal.v1.IntroduceResponse;
import io.flotilla.proto.internal.v1.QuorumServiceGrpc;
import io.flotilla.server.backup.BucketBackup;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.network.Listener;
import io.flotilla.server.remote.ObjectStoreClient;
import io.flotilla.server.runtime.StartupException;
import io.flotilla.server.security.NodeSecurity;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a voter without storage may bootstrap the quorum. Every other voter must report that it has no log
 * either: a majority would not do, because the voter that is down may be the only one that kept its disk.
 */
record NewClusterCheck(NodeConfig config, QuorumDiscovery discovery, NodeSecurity security) {
    private static final Logger LOG = LoggerFactory.getLogger(NewClusterCheck.class);

    /** Blocks until the answer is certain. Throws if only the cluster's backup is left. */
    boolean isNew() throws IOException {
        Listener listener = listen();
        try (listener) {
            Set<Integer> logged = Set.of();
            while (true) {
                Set<Integer> missing = new TreeSet<>(config.quorum().voters().keySet());
                missing.remove(config.nodeId());
                for (IntroduceResponse other : discovery.queryControllers().responses()) {
                    if (other.getFounded() || other.getRemembering()) {
                        return false;
                    } else if (other.getClusterId().equals(config.clusterId()) && other.getVotersCount() > 0) {
                        missing.remove(other.getNodeId()); // one without voters is joining an existing quorum
                    }
                }
                if (missing.isEmpty()) {
                    requireNoBackup();
                    return true;
                } else if (!missing.equals(logged)) {
                    LOG.info(
                            "This voter has no metadata log. Waiting for the voters {} to report whether the cluster"
                                    + " exists; controller.quorum.bootstrap.servers must list them",
                            missing);
                    logged = missing;
                }
                QuorumDiscovery.pause();
            }
        }
    }

    private void requireNoBackup() throws IOException {
        if (config.remote().isEmpty()) {
            return;
        }
        try (ObjectStoreClient store = ObjectStoreClient.open(config.remote().get())) {
            // A file store cannot be listed before its first write.
            String probe = config.clusterId() + "/probe-" + config.nodeId();
            store.put(probe, new byte[1]).join();
            store.delete(probe).join();
            if (!new BucketBackup(store, config.clusterId()).list().isEmpty()) {
                throw new IOException("no voter has a metadata log, but " + store.uri(config.clusterId())
                        + " has checkpoints of this cluster. Empty the directories of all nodes. Then restore a"
                        + " checkpoint (docs/operate/backup.md), or for a new cluster, change cluster.id");
            }
        } catch (CompletionException e) {
            throw new IOException("cannot check remote.storage.uri for a backup of this cluster: "
                    + ErrorMessages.describe(Objects.requireNonNullElse(e.getCause(), e)));
        }
    }

    /** The other voters run the same check, before the node's own internal listener opens. */
    private Listener listen() throws IOException {
        IntroduceResponse empty = IntroduceResponse.newBuilder()
                .setClusterId(config.clusterId())
                .setNodeId(config.nodeId())
                .setFeatureLevelMax(FeatureRange.CURRENT.max())
                .addAllVoters(config.quorum().voters().keySet())
                .build();
        try {
            return Listener.open(
                    BrokerRegistration.INTERNAL_LISTENER,
                    config.listeners().bound(BrokerRegistration.INTERNAL_LISTENER),
                    builder -> security.secureInternal(builder)
                            .directExecutor()
                            .fallbackHandlerRegistry(new IntroduceOnly(empty)),
                    () -> {});
        } catch (StartupException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Fails other calls with UNAVAILABLE, because peers do not retry UNIMPLEMENTED. */
    private static final class IntroduceOnly extends HandlerRegistry {
        private final IntroduceResponse response;

        IntroduceOnly(IntroduceResponse response) {
            this.response = response;
        }

        @Override
        public ServerMethodDefinition<IntroduceRequest, IntroduceResponse> lookupMethod(
                String name, @Nullable String authority) {
            var introduce = QuorumServiceGrpc.getIntroduceMethod();
            if (name.equals(introduce.getFullMethodName())) {
                return ServerMethodDefinition.create(introduce, ServerCalls.asyncUnaryCall((request, observer) -> {
                    observer.onNext(response);
                    observer.onCompleted();
                }));
            }
            return ServerMethodDefinition.create(introduce, (call, headers) -> {
                call.close(Status.UNAVAILABLE.withDescription("this node is starting"), new Metadata());
                return new ServerCall.Listener<>() {};
            });
        }
    }
}
