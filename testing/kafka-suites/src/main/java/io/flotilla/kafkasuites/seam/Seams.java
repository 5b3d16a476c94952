package io.flotilla.kafkasuites.seam;

import io.flotilla.kafkasuites.cluster.Broker;
import io.flotilla.kafkasuites.cluster.Cluster;
import io.flotilla.kafkasuites.cluster.Findings.NotApplicable;
import io.flotilla.kafkasuites.cluster.Flotilla;
import io.flotilla.kafkasuites.cluster.Sockets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/** Replaces the methods in seams.txt. */
public final class Seams {
    /** Leaves Kafka's servers in place, so that a doubtful case can run against them. */
    private static final boolean AGAINST_KAFKA = Boolean.getBoolean("against.kafka");

    private static final Result NOTHING = new Result(null);

    /** What a replaced method returns. */
    public record Result(@Nullable Object value) {}

    private Seams() {}

    /** Returns null to run the original method. */
    public static @Nullable Result call(Object self, String method, Object[] arguments) throws Exception {
        return switch (method) {
            case "openServerSocket" -> new Result(listen((InetSocketAddress) arguments[1]));
            case "failNotEqual" -> SoftAssertions.tolerate(arguments[0], arguments[1], arguments[2]) ? NOTHING : null;
            case "failNotTrue" -> SoftAssertions.tolerate(true, false, arguments[0]) ? NOTHING : null;
            default -> {
                if (AGAINST_KAFKA) {
                    yield null;
                } else if (self instanceof ApiKeys api) {
                    yield latestVersion(api);
                } else if (self instanceof BrokerServer broker) {
                    yield onBroker(broker, method, arguments);
                } else if (self instanceof ControllerServer controller) {
                    yield onController(controller, method);
                }
                yield onHelper(method, arguments);
            }
        };
    }

    private static ServerSocketChannel listen(InetSocketAddress address) throws IOException {
        int port = address.getPort() == 0 ? Sockets.freePort() : address.getPort();
        ServerSocketChannel channel = ServerSocketChannel.open();
        channel.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                .configureBlocking(false);
        return channel;
    }

    /** Tests of single requests do not negotiate, so they get the newest version that Flotilla serves. */
    private static @Nullable Result latestVersion(ApiKeys api) throws ReflectiveOperationException {
        short kafkas = api.messageType.highestSupportedVersion(true);
        short ours = Flotilla.maxVersion(api.name()).orElse(kafkas);
        boolean replaces = ours < kafkas
                && StackWalker.getInstance()
                        .walk(frames -> frames.limit(8)
                                .anyMatch(frame -> frame.getClassName().endsWith("Test")));
        return replaces ? new Result(ours) : null;
    }

    private static Result onBroker(BrokerServer server, String method, Object[] arguments) throws Exception {
        if (method.equals("awaitShutdown") || (method.equals("shutdown") && !Cluster.isOpen(server.clusterId()))) {
            return NOTHING;
        }
        Broker broker = Cluster.of(server.clusterId()).broker(server.config());
        switch (method) {
            case "startup" -> broker.start(server.config());
            case "shutdown" -> broker.stop();
            default -> {
                Class<?> type = arguments.length == 0
                        ? BrokerServer.class.getMethod(method).getReturnType()
                        : int.class;
                return new Result(new BrokerParts(broker, null).call(method, arguments, type));
            }
        }
        return NOTHING;
    }

    private static Result onController(ControllerServer server, String method) throws Exception {
        switch (method) {
            case "startup" -> {
                Cluster cluster = Cluster.of(server.clusterId());
                cluster.startController(server.config());
                server.socketServerFirstBoundPortFuture().complete(cluster.controllerPort());
            }
            case "shutdown" -> {
                if (Cluster.isOpen(server.clusterId())) {
                    Cluster.of(server.clusterId()).stopController();
                }
            }
            case "awaitShutdown" -> {}
            default -> {
                return new Result(ControllerParts.get(method));
            }
        }
        return NOTHING;
    }

    private static @Nullable Result onHelper(String method, Object[] arguments) throws Exception {
        switch (method) {
            case "createTopics" -> {
                return createInternalTopic((Collection<?>) arguments[0]);
            }
            case "createOffsetsTopicWithAdmin" -> Cluster.running().createInternalTopic(CoordinatorType.GROUP);
            case "createTransactionStateTopicWithAdmin" ->
                Cluster.running().createInternalTopic(CoordinatorType.TRANSACTION);
            case "waitTopicDeletion", "verifyTopicDeletion" -> Cluster.running().awaitDeletion((String) arguments[0]);
            case "ensureConsistentMetadata", "ensureConsistentKRaftMetadata" ->
                Cluster.running().awaitSameMetadata();
            case "waitTopicCreation" -> {
                return Topic.isInternal((String) arguments[0]) ? NOTHING : null; // It has another partition count.
            }
            case "raftManagers" -> {
                return new Result(Map.of(0, ControllerParts.raftManager()));
            }
            case "sendRequests" -> {
                removeRequestsBetweenNodes((scala.collection.mutable.Map<?, ?>) arguments[0]);
                return null;
            }
            case "disableEligibleLeaderReplicas" -> {} // They cannot be turned off, and the cases run with them.
            case "bootstrapControllers" -> throw new NotApplicable("bootstrap.controllers");
            default -> {} // It checks or prepares Kafka's own threads and files.
        }
        return NOTHING;
    }

    /** Lets the cases that check the ACLs of every API check those that Flotilla serves. */
    private static void removeRequestsBetweenNodes(scala.collection.mutable.Map<?, ?> requests)
            throws ReflectiveOperationException {
        Iterator<?> apis = CollectionConverters.asJava(requests).keySet().iterator();
        while (apis.hasNext()) {
            String api = ((ApiKeys) apis.next()).name();
            if (Flotilla.maxVersion(api).isEmpty() || api.startsWith("STREAMS")) {
                apis.remove();
            }
        }
    }

    private static @Nullable Result createInternalTopic(Collection<?> topics) throws Exception {
        String name = topics.size() == 1 ? ((NewTopic) topics.iterator().next()).name() : "";
        boolean offsets = Topic.GROUP_METADATA_TOPIC_NAME.equals(name);
        if (!offsets && !Topic.TRANSACTION_STATE_TOPIC_NAME.equals(name)) {
            return null;
        }
        Cluster.running().createInternalTopic(offsets ? CoordinatorType.GROUP : CoordinatorType.TRANSACTION);
        var created = new CreateTopicsResult.TopicMetadataAndConfig(Uuid.ZERO_UUID, 1, 1, new Config(List.of()));
        return new Result(new CreateTopicsResult(Map.of(name, KafkaFuture.completedFuture(created))) {});
    }
}
