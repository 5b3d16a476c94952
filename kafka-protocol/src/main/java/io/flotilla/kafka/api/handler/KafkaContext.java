package io.flotilla.kafka.api.handler;

import com.google.common.base.Ascii;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.membership.metadata.TopicNameCache;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.ProducerIdSource;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.api.metadata.IsolationDetector;
import io.flotilla.broker.request.api.metadata.MetadataApi;
import io.flotilla.broker.request.api.share.KafkaShareApi;
import io.flotilla.broker.request.api.share.ShareAdminApi;
import io.flotilla.broker.request.api.transaction.KafkaTransactionApi;
import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The parts of a broker that serve one listener's Kafka requests. References no Kafka class, so startup need not load
 * any.
 *
 * @param messages holds produced batches until they are appended
 * @param converters runs work that is too slow for an event loop, such as converting batches; not owned
 * @param warning for failures that a response cannot explain
 */
public record KafkaContext(
        Settings settings,
        DataPath data,
        Apis apis,
        RevisionWaiter revisions,
        TopicNameCache topicNames,
        MemoryBudget budget,
        MessagePool messages,
        ClientSecurity security,
        Executor converters,
        ThrottledWarning warning) {
    private static final int WARNING_CHARS_MAX = 700;

    /**
     * This broker's configuration.
     *
     * @param recompress whether fetches keep the codec of a batch that they convert
     * @param fetchBytesMax limits the records of a fetch response
     * @param autoCreateTopics whether a Metadata request may create topics
     * @param autoCreatePartitions the partition count of such a topic if the cluster sets none; 0 for the default
     * @param serverKeys the keys of server.properties, and those of Kafka's that only tools read
     */
    public record Settings(
            int brokerId,
            boolean recompress,
            int fetchBytesMax,
            BooleanSupplier autoCreateTopics,
            int autoCreatePartitions,
            Map<String, DescribedKey> serverKeys) {}

    /**
     * A broker key, as DescribeConfigs shows it.
     *
     * @param value what applies while the key is unset and has no fixed default; otherwise empty
     */
    public record DescribedKey(ConfigType type, String documentation, String value) {}

    /**
     * The request layer, besides the data path.
     *
     * @param unreservedTopics returns those of the missing topics that no mirror is going to copy
     */
    public record Apis(
            ProducerIdSource producerIds,
            GroupApi groups,
            KafkaTransactionApi transactions,
            KafkaShareApi shares,
            AdminApi admin,
            ShareAdminApi shareAdmin,
            MetadataApi metadata,
            IsolationDetector isolation,
            Function<List<String>, CompletableFuture<List<String>>> unreservedTopics) {}

    /**
     * As in Kafka, a broker that is not the leader reports a wrong leader epoch first. One that has lost the controller
     * does not: after UNKNOWN_LEADER_EPOCH, a client would keep waiting for it.
     *
     * @param leaderEpoch that of the request; negative if it has none
     */
    public FlotillaError withEpochMismatch(FlotillaError error, int leaderEpoch) {
        int known = error.leader().map(LeaderHint::leaderEpoch).orElse(leaderEpoch);
        if (error.code() != ErrorCode.NOT_LEADER_OR_FOLLOWER
                || leaderEpoch < 0
                || leaderEpoch == known
                || apis.isolation().isControllerSilent()) {
            return error;
        }
        return leaderEpoch < known
                ? FlotillaError.notApplied(ErrorCode.FENCED_LEADER_EPOCH, error.message())
                        .withLeader(error.leader().orElseThrow())
                : FlotillaError.notApplied(ErrorCode.UNKNOWN_LEADER_EPOCH, error.message());
    }

    /** Logs a warning that quotes client input. */
    public void warn(String message) {
        warning.warn(Ascii.truncate(message, WARNING_CHARS_MAX, "..."));
    }

    /** The listener whose requests this context serves. */
    public ClientListener listener() {
        return security.listener();
    }

    public int brokerId() {
        return settings.brokerId();
    }

    public Authorizer authorizer() {
        return security.authorizer();
    }

    public AdminApi admin() {
        return apis.admin();
    }

    public ShareAdminApi shareAdmin() {
        return apis.shareAdmin();
    }

    public GroupApi groups() {
        return apis.groups();
    }

    public KafkaTransactionApi transactions() {
        return apis.transactions();
    }

    public KafkaShareApi shares() {
        return apis.shares();
    }

    public MetadataImage image() {
        return data.partitions().image();
    }

    /** The metadata with every change that was made through any broker so far, unless the controller is slow. */
    public CompletableFuture<MetadataImage> currentImage(CallContext caller) {
        return data.lookups()
                .controllerRevision()
                .get()
                .thenCompose(revision -> revisions.awaitBestEffort(Math.max(1, revision), caller));
    }

    /** The error for a topic whose name is empty, which the request layer would take for a malformed request. */
    public FlotillaError emptyTopicName(CallContext caller, AclOperation operation) {
        return authorizer()
                .check(caller, operation, Resource.topic(""))
                .orElseGet(() ->
                        FlotillaError.notApplied(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "the topic name is empty"));
    }

    /** Caps a response at one second of the consumer's byte quota, so that it causes only a short throttle. */
    public long quotaBytes(CallContext caller) {
        return security.quotas()
                .find(caller, QuotaKey.Type.CONSUMER_BYTE_RATE)
                .map(ClientQuotas.Quota::limit)
                .orElse(Long.MAX_VALUE);
    }

    /** The size limit of a ShareFetch response, within the consumer's quota and the memory budget; at least 1. */
    public int responseBytesMax(int requested, CallContext caller) {
        return (int) Math.max(1, Math.min(quotaBytes(caller), Math.min(requested, budget.responseAllowance())));
    }

    public long nowNanos() {
        return data.clock().nanos();
    }

    /** Applies a request's timeout. In Kafka, 0 means "do not wait"; here it selects the default timeout. */
    public CallContext within(CallContext caller, int timeoutMs) {
        return timeoutMs > 0 ? caller.until(nowNanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMs)) : caller;
    }
}
