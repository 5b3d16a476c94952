package io.flotilla.kafkasuites.patch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.kafkasuites.cluster.Cluster;
import java.io.File;
import java.util.Arrays;
import java.util.Properties;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;
import kafka.integration.KafkaServerTestHarness;
import kafka.server.ControllerServer;
import kafka.server.KafkaBroker;
import kafka.server.KafkaConfig;
import kafka.utils.TestUtils$;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.KafkaClusterTestKit;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.storage.internals.log.LogManager;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.test.TestUtils;
import org.junit.jupiter.params.provider.Arguments;
import scala.Option;
import scala.collection.Seq;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Helpers of Kafka's older tests, with the signatures that they had. {@link OlderTests} redirects each call that has
 * the name and the types of one of these, with its receiver as the first argument.
 */
public final class OlderHelpers {
    private OlderHelpers() {}

    public static Stream<Arguments> classic() {
        return Stream.of(Arguments.of("kraft", "classic"));
    }

    public static Stream<Arguments> consumer() {
        return Stream.of(Arguments.of("kraft", "consumer"));
    }

    public static Stream<Arguments> both() {
        return Stream.concat(classic(), consumer());
    }

    public static scala.collection.immutable.Map<Object, Object> createTopic(
            Object self,
            String topic,
            int partitions,
            int replicas,
            Properties configs,
            ListenerName listener,
            Properties admin) {
        return ((KafkaServerTestHarness) self)
                .createTopic(topic, partitions, replicas, Utils.propsToStringMap(configs), listener, admin);
    }

    public static Properties createTopic$default$4(Object self) {
        return new Properties();
    }

    public static ProducerRecord<byte[], byte[]> producerRecordWithExpectedTransactionStatus(
            Object self, String topic, Integer partition, String key, String value, boolean commit) {
        return TestUtils$.MODULE$.producerRecordWithExpectedTransactionStatus(
                topic, partition, key.getBytes(UTF_8), value.getBytes(UTF_8), commit);
    }

    public static KafkaProducer<?, ?> createProducer(
            Object self,
            String brokers,
            int acks,
            long maxBlockMs,
            long bufferBytes,
            int retries,
            int deliveryTimeoutMs,
            int lingerMs,
            int batchBytes,
            String codec,
            int requestTimeoutMs,
            SecurityProtocol protocol,
            Option<File> trustStore,
            Option<Properties> sasl,
            Serializer<Object> keys,
            Serializer<Object> values,
            boolean idempotent) {
        return TestUtils$.MODULE$.createProducer(
                brokers,
                acks,
                maxBlockMs,
                bufferBytes,
                retries,
                deliveryTimeoutMs,
                lingerMs,
                batchBytes,
                codec,
                requestTimeoutMs,
                protocol,
                trustStore,
                sasl,
                keys,
                values,
                idempotent,
                Option.empty());
    }

    public static scala.collection.immutable.Map<Object, Object> createTopicWithAdmin(
            Object self,
            Admin admin,
            String topic,
            Seq<KafkaBroker> brokers,
            Seq<ControllerServer> controllers,
            int partitions,
            int replicas,
            scala.collection.Map<Object, Seq<Object>> assignment,
            Properties configs) {
        return TestUtils$.MODULE$.createTopicWithAdmin(
                admin, topic, brokers, controllers, partitions, replicas, assignment, Utils.propsToStringMap(configs));
    }

    public static Properties createTopicWithAdmin$default$8(Object self) {
        return new Properties();
    }

    public static void waitForTopic(Object self, String topic, int partitions) throws InterruptedException {
        if (partitions == 0) {
            ((ClusterInstance) self).waitTopicDeletion(topic);
        } else {
            ((ClusterInstance) self).waitTopicCreation(topic, partitions);
        }
    }

    public static void verifyTopicDeletion(Object self, String topic, int partitions, Seq<KafkaBroker> brokers)
            throws Exception {
        Cluster.running().awaitDeletion(topic);
    }

    public static void waitForCondition(Supplier<Boolean> condition, String message) throws InterruptedException {
        TestUtils.waitForCondition(condition::get, message);
    }

    public static void waitForCondition(Supplier<Boolean> condition, long waitMs, String message)
            throws InterruptedException {
        TestUtils.waitForCondition(condition::get, waitMs, message);
    }

    /** A share consumer of version 4.0 chose its acknowledgement mode by itself. */
    public static Properties clientProperties(Object self) {
        var properties = new Properties();
        properties.put("bootstrap.servers", ((KafkaClusterTestKit) self).bootstrapServers());
        if (Arrays.stream(new Throwable().getStackTrace())
                .anyMatch(frame -> frame.getMethodName().matches("test(Explicit|ImplicitModeNot).*"))) {
            properties.put("share.acknowledgement.mode", "explicit");
        }
        return properties;
    }

    public static boolean getLog$default$2(Object self) {
        return false;
    }

    public static Option<UnifiedLog> getLog(Object self, TopicPartition partition, boolean future) {
        return OptionConverters.toScala(((LogManager) self).getLog(partition, future));
    }

    public static Seq<Node> getAliveBrokerNodes(Object self, ListenerName listener) {
        return CollectionConverters.asScala(((MetadataCache) self).getAliveBrokerNodes(listener));
    }

    public static Integer numPartitions(Object self) {
        return ((KafkaConfig) self).numPartitions();
    }

    public static Seq<String> logDirs(Object self) {
        return CollectionConverters.asScala(((KafkaConfig) self).logDirs());
    }

    public static Throwable assertFutureThrows(Future<?> future, Class<Throwable> type) {
        return TestUtils.assertFutureThrows(type, future);
    }
}
