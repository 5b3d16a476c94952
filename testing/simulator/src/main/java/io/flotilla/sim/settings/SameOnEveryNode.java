package io.flotilla.sim.settings;

import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.ConfigEntry;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeWiring;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.rpc.StubClient;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Whatever its file says, a node describes the values of its metadata revision, and applies them to topic deletions,
 * permissions and logs. But it grants no permission that its own file has dropped.
 */
public final class SameOnEveryNode implements Predicate {
    public static final String AGAINST_FILE = "settings: responses that differ from the node's file";

    private static final int HOST = 460;
    private static final int PAUSE_MS_MAX = 3_000;
    /** It does not exist, and no ACL covers it. */
    private static final String TOPIC = "absent";

    private final ClusterView cluster;
    private final List<Node> nodes;
    private final Consumer<String> count;
    private final StubClient client;

    /** @param count increments an activity count */
    public SameOnEveryNode(ClientContext context, ClusterView cluster, List<Node> nodes, Consumer<String> count) {
        this.cluster = cluster;
        this.nodes = nodes;
        this.count = count;
        this.client = new StubClient(context.wire(), context.bootstrap(), HOST, "settings");
        for (Node node : nodes) {
            var endpoint = List.of(Node.clientEndpoint(node.id()));
            ask(
                    node,
                    new BrokerCalls(
                            context.wire(), endpoint, client.process(), client.random(), any -> Optional.empty()));
        }
    }

    private static boolean storesSettings(MetadataImage image) {
        return image.featureLevel() >= FeatureRange.CLUSTER_SETTINGS;
    }

    private static String value(MetadataImage image, FileKey key) {
        return key.in(image.brokerConfigs().of(BrokerConfigsImage.ALL))
                .or(() -> StoredOnAgreement.stored(image, key))
                .orElse(key.defaultValue());
    }

    private void ask(Node node, BrokerCalls calls) {
        client.within(PAUSE_MS_MAX, () -> ask(node, calls));
        if (storesSettings(node.applied())) {
            IncarnationId incarnation = node.incarnation();
            long revision = node.applied().revision();
            BiConsumer<FileKey, String> onValue = (key, value) -> {
                if (node.incarnation().equals(incarnation)) {
                    verifyResponse(node, revision, key, value);
                }
            };
            describe(node, calls, onValue);
            delete(calls, onValue);
        }
    }

    private static void describe(Node node, BrokerCalls calls, BiConsumer<FileKey, String> onValue) {
        var request = DescribeConfigsRequest.newBuilder();
        request.addResourcesBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER)
                .setName(Integer.toString(node.id()));
        calls.rpc(Optional.empty(), AdminServiceGrpc.getDescribeConfigsMethod(), request.build())
                .send(
                        response -> {
                            for (ConfigEntry entry : response.getResults(0).getEntriesList()) {
                                for (FileKey key : FileKey.values()) {
                                    if (key.key().equals(entry.getKey())) {
                                        onValue.accept(
                                                key,
                                                entry.getValue().isEmpty() ? key.defaultValue() : entry.getValue());
                                    }
                                }
                            }
                        },
                        error -> {});
    }

    private static void delete(BrokerCalls calls, BiConsumer<FileKey, String> onValue) {
        var request = DeleteTopicsRequest.newBuilder();
        request.addTopicsBuilder().setName(TOPIC);
        Consumer<FlotillaError> onError = error -> {
            if (error.code() == ErrorCode.TOPIC_DELETION_DISABLED) {
                onValue.accept(FileKey.DELETE_TOPICS, "false");
            } else if (error.code() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
                onValue.accept(FileKey.DELETE_TOPICS, "true");
            }
        };
        calls.rpc(Optional.empty(), AdminServiceGrpc.getDeleteTopicsMethod(), request.build())
                .send(
                        response -> onError.accept(
                                Errors.ofMessage(response.getResults(0).getError())),
                        onError);
    }

    /** The node may have responded at any revision since the one that it had when the request was sent. */
    private void verifyResponse(Node node, long fromRevision, FileKey key, String value) {
        List<String> values = LongStream.rangeClosed(
                        fromRevision, cluster.controller().image().revision())
                .mapToObj(revision -> value(cluster.controller().at(revision).orElseThrow(), key))
                .distinct()
                .toList();
        String own = key.in(node.startup(node.incarnation()).file()).orElse(key.defaultValue());
        check(
                values.contains(value),
                "%s responds with %s=%s, but the cluster has %s; its file has %s",
                node,
                key.key(),
                value,
                values,
                own);
        if (!own.equals(value)) {
            count.accept(AGAINST_FILE);
        }
    }

    @Override
    public void wholeLogs(ClusterView view) {
        for (Node node : nodes) {
            NodeWiring run = node.run();
            if (run != null) {
                run.security()
                        .ifPresent(security -> security.metadata()
                                .filter(SameOnEveryNode::storesSettings)
                                .ifPresent(image -> verifyPermissions(node, security.authorizer(), image.revision())));
            }
        }
    }

    private void verifyPermissions(Node node, Authorizer authorizer, long revision) {
        MetadataImage image = cluster.controller().at(revision).orElseThrow();
        Map<String, String> file = node.startup(node.incarnation()).file();
        for (String user : List.of("User:alice", "User:bob", "User:carol")) {
            boolean expected = (value(image, FileKey.AUTHORIZER).isEmpty()
                            && FileKey.AUTHORIZER.in(file).isEmpty())
                    || grants(image, file, FileKey.SUPER_USERS, user)
                    || grants(image, file, FileKey.ALLOW_WITHOUT_ACL, "true");
            var caller = CallContext.ofClient(user, "settings", "10.0.0.1", ClientListener.DEFAULT);
            boolean allowed = authorizer.allows(caller, AclOperation.READ, Resource.topic(TOPIC));
            check(
                    allowed == expected,
                    "%s %s %s in revision %d; its file has %s",
                    node,
                    allowed ? "allows" : "denies",
                    user,
                    revision,
                    file);
        }
    }

    /** A file without an authorizer follows the cluster, and one with the stored value follows a dynamic default. */
    private boolean grants(MetadataImage image, Map<String, String> file, FileKey key, String word) {
        String own = key.in(file).orElse(key.defaultValue());
        boolean follows = FileKey.AUTHORIZER.in(file).isEmpty()
                || own.equals(StoredOnAgreement.stored(image, key).orElse(key.defaultValue()));
        if (!value(image, key).contains(word)) {
            return false;
        } else if (follows || own.contains(word)) {
            return true;
        }
        count.accept("settings: permissions that a node's file ends");
        return false;
    }

    /** A log follows the metadata with a delay, so logs are compared once the files have stopped changing. */
    @Override
    public void healed(ClusterView view) {
        MetadataImage image = view.controller().image();
        view.partitions().stream()
                .flatMap(partition -> view.replicas(partition).stream())
                .forEach(replica -> {
                    TopicImage topic =
                            image.topics().withId(replica.partition().topic()).orElseThrow();
                    if (topic.name().startsWith("topic") && replica.leadsByController()) {
                        replica.log().ifPresent(log -> verifyLog(replica, log.config(), image));
                    }
                });
    }

    private void verifyLog(ReplicaView replica, LogConfig config, MetadataImage image) {
        List<String> used = List.of(
                Long.toString(config.retention().ms()),
                Long.toString(config.retention().bytes()),
                config.compaction().policy().compacts() ? "compact" : "delete");
        List<String> expected = List.of(
                value(image, FileKey.RETENTION_MS),
                value(image, FileKey.RETENTION_BYTES),
                value(image, FileKey.CLEANUP_POLICY));
        check(used.equals(expected), "%s has the retention and policy %s instead of %s", replica, used, expected);
        count.accept("settings: logs compared");
    }
}
