package io.flotilla.server.config;

import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.GroupConfigKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Kafka's broker keys that Flotilla does not have. Tuning keys are ignored with a warning; all others are refused. */
final class ForeignKeys {
    private static final String MIGRATE = "; 'flotilla config migrate' converts the file";

    private static final Map<String, String> REPLACED = Map.of(
            "zookeeper.connect", "Flotilla needs no ZooKeeper; name the voters in controller.quorum.voters" + MIGRATE,
            "port", "use listeners" + MIGRATE,
            "host.name", "use listeners" + MIGRATE,
            "advertised.host.name", "use advertised.listeners" + MIGRATE,
            "advertised.port", "use advertised.listeners" + MIGRATE,
            "inter.broker.listener.name", "it needs controller.listener.names, as in Kafka" + MIGRATE);

    private static final Pattern SECURITY = Pattern.compile("(ssl|sasl|security|authorizer|principal|delegation\\.token"
            + "|listener\\.name|password\\.encoder)\\..*|super\\.users|allow\\.everyone\\.if\\.no\\.acl\\.found"
            + "|.*\\.policy\\.class\\.name");

    private static final Pattern PLUGIN_ENCRYPTION = Pattern.compile("rsm\\.config\\..*(encrypt|\\bsse\\b|kms).*");

    /** Ignored keys, grouped by the reason. */
    private static final Map<String, String> IGNORED = Map.of(
            "Flotilla sizes its own threads, queues and socket buffers",
            """
            num.replica.alter.log.dirs.threads queued.max.requests queued.max.request.bytes socket.request.max.bytes
            socket.listen.backlog.size socket.receive.buffer.bytes socket.send.buffer.bytes
            replica.socket.receive.buffer.bytes offsets.load.buffer.size log.cleaner.io.buffer.size
            log.cleaner.io.buffer.load.factor fetch.purgatory.purge.interval.requests
            producer.purgatory.purge.interval.requests share.fetch.purgatory.purge.interval.requests""",
            "the limit is fixed; see docs/reference/limits.md",
            "group.share.max.size group.share.max.share.sessions",
            "Flotilla's replication and quorum have their own timing and sizes",
            """
            replica.fetch.backoff.ms replica.fetch.min.bytes
            replica.fetch.wait.max.ms replica.socket.timeout.ms replica.high.watermark.checkpoint.interval.ms
            controlled.shutdown.max.retries controlled.shutdown.retry.backoff.ms controller.socket.timeout.ms
            controller.quorum.election.backoff.max.ms controller.quorum.fetch.timeout.ms
            controller.quorum.request.timeout.ms controller.quorum.retry.backoff.ms request.timeout.ms
            offsets.commit.timeout.ms offsets.commit.required.acks""",
            "log.durability decides when records are fsynced",
            """
            log.flush.interval.messages log.flush.interval.ms log.flush.scheduler.interval.ms
            log.flush.offset.checkpoint.interval.ms log.flush.start.offset.checkpoint.interval.ms""",
            "Flotilla has its own storage format",
            """
            log.index.interval.bytes log.index.size.max.bytes log.preallocate log.roll.jitter.ms
            log.roll.jitter.hours log.message.format.version log.message.downconversion.enable
            inter.broker.protocol.version offsets.topic.compression.codec offsets.topic.segment.bytes""",
            "node ids are never generated",
            "broker.id.generation.enable reserved.broker.max.id",
            "__transaction_state has fixed configs",
            "transaction.state.log.min.isr transaction.state.log.segment.bytes",
            "share groups keep their state in __consumer_offsets, and have no assignor",
            """
            share.coordinator.append.linger.ms share.coordinator.cached.buffer.max.bytes
            share.coordinator.cold.partition.snapshot.interval.ms share.coordinator.load.buffer.size
            share.coordinator.snapshot.update.records.per.snapshot share.coordinator.state.topic.compression.codec
            share.coordinator.state.topic.min.isr share.coordinator.state.topic.num.partitions
            share.coordinator.state.topic.prune.interval.ms share.coordinator.state.topic.replication.factor
            share.coordinator.state.topic.segment.bytes share.coordinator.threads share.coordinator.write.timeout.ms
            group.share.persister.class.name group.share.initialize.retry.interval.ms group.share.assignors
            group.share.assignor.offload.enable group.share.assignment.interval.ms""",
            "group configs have fixed ranges; see docs/reference/configuration.md",
            """
            group.share.min.assignment.interval.ms group.share.max.assignment.interval.ms
            group.share.min.delivery.count.limit group.share.max.delivery.count.limit
            group.share.min.heartbeat.interval.ms group.share.max.heartbeat.interval.ms
            group.share.min.partition.max.record.locks group.share.max.partition.max.record.locks
            group.share.min.record.lock.duration.ms group.share.max.record.lock.duration.ms
            group.share.min.session.timeout.ms group.share.max.session.timeout.ms""",
            "both of Kafka's consumer protocols are always available",
            "group.coordinator.rebalance.protocols");

    /** Further tuning keys of Kafka 4.4, which match one of these patterns. */
    private static final Map<String, String> IGNORED_PATTERNS = Map.of(
            "it tunes Kafka's metadata log or controller",
            "(internal\\.)?metadata\\.(log\\.(max|segment)|max|delete)\\..*|controller\\.performance\\..*"
                    + "|controller\\.quorum\\.(append\\.linger\\.ms|fetch\\.(snapshot\\.)?max\\.bytes)"
                    + "|initial\\.broker\\.registration\\.timeout\\.ms|server\\.max\\.startup\\.time\\.ms"
                    + "|early\\.start\\.listeners|unclean\\.leader\\.election\\.interval\\.ms"
                    + "|unstable\\.(api|feature)\\.versions\\.enable",
            "it tunes Kafka's coordinators",
            "group\\.coordinator\\.(append\\.linger\\.ms|background\\.threads|cached\\.buffer\\.max\\.bytes)"
                    + "|group\\.consumer\\.((min\\.|max\\.)?assignment\\.interval\\.ms|assignors"
                    + "|(min|max)\\.heartbeat\\.interval\\.ms|assignor\\.offload\\.enable|migration\\.policy"
                    + "|regex\\.refresh\\.interval\\.ms)|group\\.share\\.dlq\\.manager\\.class\\.name"
                    + "|transaction\\..*\\.(cleanup\\.interval\\.ms|load\\.buffer\\.size)"
                    + "|add\\.partitions\\.to\\.txn\\..*|producer\\.id\\.expiration\\.check\\.interval\\.ms",
            "Flotilla has its own timing for this",
            "log\\.(dir\\.failure\\.timeout|initial\\.task\\.delay)\\.ms|socket\\.connection\\.setup\\..*"
                    + "|connection\\.failed\\.authentication\\.delay\\.ms|(.*\\.)?quota\\.window\\.(num|size\\.seconds)"
                    + "|delete\\.records\\.purgatory\\..*|log\\.remote\\.copy\\.lag\\.(ms|bytes)",
            "Flotilla always behaves as with Kafka's default",
            "transaction\\.partition\\.verification\\.enable|follower\\.fetch\\.last\\.tiered\\.offset\\.enable"
                    + "|max\\.request\\.partition\\.size\\.limit",
            "metrics are served at http.listener",
            "(kafka\\.)?metrics\\.(reporters|num\\.samples|sample\\.window\\.ms|recording\\.level|polling\\..*)"
                    + "|metric\\.reporters");

    /** Keys that ask for something which Flotilla does not do, by pattern. */
    private static final Map<String, String> UNSUPPORTED = Map.of(
            "group\\.streams\\..*", GroupConfigKey.NO_STREAMS_PROTOCOL,
            "telemetry\\.max\\.bytes", "Flotilla does not collect client metrics (KIP-714); remove the key",
            "log\\.cleaner\\.enable", "remove it; log.cleaner.threads=0 disables compaction",
            "transaction\\.two\\.phase\\.commit\\.enable", "Flotilla has no two-phase commit; remove the key",
            "controller\\.quorum\\.auto\\.join\\.enable", "add a controller with 'flotilla metadata-quorum'",
            "client\\.quota\\.callback\\.class", "Flotilla loads no plug-ins; set quotas for users and client ids",
            "max\\.connection\\.creation\\.rate", "use the quota connection_creation_rate, or max.connections");

    private static final List<String> KAFKA_DEFAULTS = List.of(
            "log.cleaner.enable=true",
            "transaction.two.phase.commit.enable=false",
            "controller.quorum.auto.join.enable=false");

    private ForeignKeys() {}

    /** Why a key has no effect, if it is safe to ignore. */
    static Optional<String> ignoredBecause(String key) {
        return IGNORED.entrySet().stream()
                .filter(group -> List.of(group.getValue().split("\\s+")).contains(key))
                .map(Map.Entry::getKey)
                .findFirst()
                .or(() -> IGNORED_PATTERNS.entrySet().stream()
                        .filter(group -> key.matches(group.getValue()))
                        .map(Map.Entry::getKey)
                        .findFirst())
                .or(() -> tieringAdvice(key));
    }

    /**
     * As {@link #ignoredBecause(String)}, and for an unsupported key whose value asks for what Flotilla does anyway.
     */
    static Optional<String> ignoredBecause(String key, String value) {
        return KAFKA_DEFAULTS.contains(key + "=" + ConfigType.BOOLEAN.normalize(value))
                ? Optional.of("Flotilla always behaves so")
                : ignoredBecause(key);
    }

    /** What replaces a key of Kafka's tiered storage. */
    static Optional<String> tieringAdvice(String key) {
        return key.matches("remote\\.(log|fetch|list)\\.[a-z.]+|(rsm|rlmm)\\.config\\..+")
                        && !PLUGIN_ENCRYPTION.matcher(key).matches()
                        && ServerKey.named(key).isEmpty()
                ? Optional.of("remote.storage.uri enables tiered storage, which has no plug-ins or fetch quotas")
                : Optional.empty();
    }

    /** Why a key of a feature that Flotilla lacks is rejected. A migration may drop such a key. */
    static Optional<String> unsupported(String key) {
        return UNSUPPORTED.entrySet().stream()
                .filter(group -> key.matches(group.getKey()))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    /** Advice for a rejected key; empty if Kafka does not have it either. */
    static Optional<String> advice(String key) {
        if (PLUGIN_ENCRYPTION.matcher(key).matches()) {
            return Optional.of("Flotilla does not encrypt objects; set remote.storage.uri to a bucket that does");
        }
        if (SECURITY.matcher(key).matches()) {
            return Optional.of("Flotilla does not have it, and never ignores a security setting;"
                    + " docs/operate/security.md lists the supported ones");
        }
        return Optional.ofNullable(REPLACED.get(key))
                .or(() -> Optional.of("Flotilla needs no ZooKeeper" + MIGRATE)
                        .filter(text -> key.startsWith("zookeeper.")));
    }
}
