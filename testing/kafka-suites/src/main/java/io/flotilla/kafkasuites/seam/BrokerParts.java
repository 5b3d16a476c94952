package io.flotilla.kafkasuites.seam;

import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.withSettings;

import io.flotilla.kafkasuites.cluster.Broker;
import io.flotilla.kafkasuites.cluster.Findings.NotApplicable;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import kafka.cluster.Partition;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.jspecify.annotations.Nullable;
import org.mockito.invocation.InvocationOnMock;
import scala.Option;

/**
 * What a test reads from Kafka's broker and the objects within it, as far as Kafka's protocol can tell it. One table
 * serves all of them, since the names of their methods do not collide.
 *
 * @param partition set within a partition or its log
 */
record BrokerParts(Broker broker, @Nullable TopicPartition partition) {
    @Nullable
    Object call(String method, Object[] arguments, Class<?> returned) throws Exception {
        return switch (method) {
            case "toString" -> "a part of broker " + id();
            case "brokerId" -> id();
            case "isShutdown" -> !broker.isRunning();
            case "brokerState" -> broker.isRunning() ? BrokerState.RUNNING : BrokerState.NOT_RUNNING;
            case "boundPort" -> broker.port(((ListenerName) arguments[0]).value());
            case "isConsumerGroupProtocolEnabled" -> true;
            case "getLog$default$2" -> false;
            case "socketServer", "dataPlaneRequestProcessor", "replicaManager", "logManager", "lifecycleManager" ->
                standIn(returned);
            case "initialUnfenceFuture" -> CompletableFuture.completedFuture(null);
            case "metadataCache" -> standIn(KRaftMetadataCache.class);
            case "authorizerPlugin" -> authorizer();
            case "acls", "createAcls", "deleteAcls" -> onAuthorizer(method, arguments);
            case "onlinePartition", "getLog", "localLog", "localLogOrException", "leaderLogIfLocal", "log" -> {
                Object found = replica(method, arguments.length > 0 ? (TopicPartition) arguments[0] : own());
                yield returned == Optional.class
                        ? Optional.ofNullable(found)
                        : returned == Option.class ? Option.apply(found) : found;
            }
            case "isLeader" -> state().leader == id();
            case "getLeaderEpoch" -> state().leaderEpoch;
            case "leaderIdIfLocal" -> Option.apply(state().leader == id() ? id() : null);
            case "leaderReplicaIdOpt" -> Option.apply(state().leader < 0 ? null : state().leader);
            case "logStartOffset" -> offset(OffsetSpec.earliest());
            case "logEndOffset", "highWatermark" -> offset(OffsetSpec.latest());
            case "topicConfig" -> overrides(new ConfigResource(ConfigResource.Type.TOPIC, (String) arguments[0]));
            case "groupConfig" -> overrides(new ConfigResource(ConfigResource.Type.GROUP, (String) arguments[0]));
            case "config" -> config(arguments, returned);
            default -> throw new NotApplicable("broker." + method);
        };
    }

    private <T> T standIn(Class<T> type) {
        return mock(type, withSettings().stubOnly().defaultAnswer(call -> answer(type, call)));
    }

    private @Nullable Object answer(Class<?> type, InvocationOnMock call) throws Throwable {
        Method method = call.getMethod();
        if (type != KRaftMetadataCache.class || method.getName().matches("(topicC|groupC|c)onfig")) {
            return call(method.getName(), call.getArguments(), method.getReturnType());
        }
        try {
            return method.invoke(MetadataCaches.of(broker), call.getRawArguments());
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private Option<?> authorizer() {
        boolean enabled = !broker.config().getString("authorizer.class.name").isEmpty();
        return Option.apply(enabled ? Plugin.wrapInstance(standIn(Authorizer.class), null, "authorizer") : null);
    }

    private Object onAuthorizer(String method, Object[] arguments) throws Exception {
        if (method.equals("acls")) {
            return admin().describeAcls((AclBindingFilter) arguments[0])
                    .values()
                    .get();
        }
        List<?> items = (List<?>) arguments[1];
        if (method.equals("createAcls")) {
            admin().createAcls(items.stream().map(AclBinding.class::cast).toList())
                    .all()
                    .get();
            return List.of(CompletableFuture.completedFuture(AclCreateResult.SUCCESS));
        }
        admin().deleteAcls(items.stream().map(AclBindingFilter.class::cast).toList())
                .all()
                .get();
        return List.of(CompletableFuture.completedFuture(new AclDeleteResult(List.of())));
    }

    /** The partition or its log, or null if this broker does not have it. */
    private @Nullable Object replica(String method, TopicPartition wanted) throws IOException {
        PartitionRegistration state = find(wanted);
        if (state == null || !broker.isRunning() || !Replicas.contains(state.replicas, id())) {
            return null;
        } else if (method.startsWith("leader") && state.leader != id()) {
            return null;
        }
        Class<?> type = method.endsWith("Partition") ? Partition.class : UnifiedLog.class;
        return new BrokerParts(broker, wanted).standIn(type);
    }

    private @Nullable PartitionRegistration find(TopicPartition wanted) throws IOException {
        var topic = MetadataCaches.of(broker).currentImage().topics().getTopic(wanted.topic());
        return topic == null ? null : topic.partitions().get(wanted.partition());
    }

    private PartitionRegistration state() throws IOException {
        return Objects.requireNonNull(find(own()));
    }

    /** That of the leader, also for a follower's log. */
    private long offset(OffsetSpec spec) throws Exception {
        return admin().listOffsets(Map.of(own(), spec))
                .partitionResult(own())
                .get()
                .offset();
    }

    private Object config(Object[] arguments, Class<?> returned) throws Exception {
        if (returned == KafkaConfig.class) {
            return broker.config();
        } else if (returned == LogConfig.class) {
            return new LogConfig(overrides(new ConfigResource(ConfigResource.Type.TOPIC, own().topic())));
        }
        return overrides((ConfigResource) arguments[0]);
    }

    private Properties overrides(ConfigResource resource) throws Exception {
        var overrides = new Properties();
        var described = admin().describeConfigs(List.of(resource)).all().get();
        for (ConfigEntry entry : Objects.requireNonNull(described.get(resource)).entries()) {
            boolean inherited = resource.type() != ConfigResource.Type.BROKER
                    && entry.source().name().contains("BROKER");
            if (entry.source().name().startsWith("DYNAMIC") && !inherited && entry.value() != null) {
                overrides.put(entry.name(), entry.value());
            }
        }
        return overrides;
    }

    private TopicPartition own() {
        return Objects.requireNonNull(partition);
    }

    private int id() {
        return broker.config().nodeId();
    }

    private Admin admin() {
        return broker.cluster().admin();
    }
}
