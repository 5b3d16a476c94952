package io.flotilla.cli.group;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.PartitionChoice;
import io.flotilla.cli.common.Progress;
import io.flotilla.cli.common.RowsReport;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.RecordMetadata;
import io.flotilla.client.RedriveResult;
import io.flotilla.client.RetryResult;
import io.flotilla.client.ShareGroupAdmin;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.share.DeadLetterHeaders;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Redrives the dead letters that a share group had when the command started. Without a dead-letter topic, retries the
 * failed records that wait in the group. Not thread-safe.
 */
final class Redrive {
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);

    static final class Options {
        @Option(
                names = "--from-offset",
                paramLabel = "OFFSET",
                description = "with --redrive: start at this dead letter, instead of after the highest one"
                        + " that was redriven; needs a single partition")
        private @Nullable Long fromOffset;

        @Option(
                names = "--max-records",
                paramLabel = "N",
                description = "with --redrive: read at most N offsets of the dead-letter topic; default: all")
        private @Nullable Long maxRecords;

        @Option(
                names = "--republish",
                description = "with --redrive: if a source record is gone, publish its dead letter's copy "
                        + "to the source topic, where every group receives it, or to the group's bound queue")
        private boolean republish;

        @Option(names = "--skip-gone", description = "with --redrive: if a source record is gone, continue without it")
        private boolean skipGone;

        Optional<String> defect(boolean redriving) {
            if (!redriving && (fromOffset != null || maxRecords != null || republish || skipGone)) {
                return Optional.of("--from-offset, --max-records, --republish and --skip-gone require --redrive");
            } else if (maxRecords != null && maxRecords < 1) {
                return Optional.of("--max-records is " + maxRecords + "; it must be at least 1");
            }
            return republish && skipGone
                    ? Optional.of("--republish and --skip-gone are mutually exclusive")
                    : Optional.empty();
        }
    }

    /** Also has the work that was done before a failure. */
    final RowsReport report =
            new RowsReport("topic partition firstOffset nextOffset endOffset reopened skipped gone republished");

    private final Admin admin;
    private final ClusterOptions cluster;
    private final Options options;
    private final String group;
    private final boolean execute;
    private long offsetsLeft;

    Redrive(Admin admin, ClusterOptions cluster, Options options, String group, boolean execute) {
        this.admin = admin;
        this.cluster = cluster;
        this.options = options;
        this.group = group;
        this.execute = execute;
        this.offsetsLeft = options.maxRecords == null ? Long.MAX_VALUE : options.maxRecords;
    }

    /** @param topics dead-letter topics, optionally with partitions; empty for the group's */
    void run(List<String> topics, Progress progress) throws IOException, CommandFailure {
        Set<TopicPartition> partitions = new TreeSet<>();
        List<String> chosen = topics.isEmpty()
                ? config(GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME).stream()
                        .toList()
                : topics;
        if (chosen.isEmpty()) {
            retryFailed();
        }
        for (String topic : chosen) {
            partitions.addAll(PartitionChoice.parse(topic).partitions(admin));
        }
        if (options.fromOffset != null && partitions.size() > 1) {
            throw new CommandFailure("--from-offset needs one partition, not " + partitions.size()
                    + "; select it with --topic TOPIC:PARTITION");
        }
        // All ends are fixed first, since a record that fails again adds a dead letter.
        Map<TopicPartition, RedriveResult> ranges = new TreeMap<>();
        OptionalLong from = options.fromOffset == null ? OptionalLong.empty() : OptionalLong.of(options.fromOffset);
        partitions.forEach(
                partition -> ranges.put(partition, admin.shareGroups().redrive(group, partition, from, 1, true)));
        for (var range : ranges.entrySet()) {
            progress.at("redriving " + range.getKey());
            run(range.getKey(), range.getValue().firstOffset(), range.getValue().endOffset());
        }
    }

    private Optional<String> config(GroupConfigKey key) {
        return admin.describeConfigs(ConfigResource.group(group)).stream()
                .filter(entry -> entry.key().equals(key.key()))
                .map(ConfigEntry::value)
                .filter(value -> !value.isEmpty())
                .findFirst();
    }

    private void retryFailed() throws CommandFailure {
        if (options.defect(false).isPresent()) {
            throw new CommandFailure("group '" + group + "' has no errors.deadletterqueue.topic.name; name the"
                    + " dead-letter topic with --topic, or omit the other options to retry all its failed records");
        }
        RetryResult result = admin.shareGroups().redriveFailed(group, !execute);
        report.row(null, null, null, null, null, result.reopened(), result.skipped(), 0, 0);
        if (result.unreadable() > 0) {
            throw new CommandFailure(result.unreadable() + " records stay failed, because the group's filter still"
                    + " cannot read them; register their schema, change the filter, or set a dead-letter topic");
        }
    }

    private void run(TopicPartition partition, long first, long end) throws IOException, CommandFailure {
        long next = first;
        long reopened = 0;
        long skipped = 0;
        long gone = 0;
        long republished = 0;
        try {
            while (next < end && offsetsLeft > 0) {
                RedriveResult result = call(
                        partition,
                        next,
                        Math.min(end, next + Math.min(offsetsLeft, ShareGroupAdmin.REDRIVE_RECORDS_MAX)),
                        true);
                if (result.nextOffset() == next) {
                    throw new CommandFailure(partition + " is not readable at offset " + next + "; retry later");
                } else if (execute) {
                    long stop = executableEnd(partition, result);
                    if (options.republish) {
                        List<Long> offsets = result.goneOffsets();
                        int count = republish(partition, offsets);
                        republished += count;
                        stop = count == offsets.size() ? stop : offsets.get(count);
                        if (stop == result.firstOffset()) {
                            throw stopped(
                                    partition,
                                    stop,
                                    "the dead letter has no copy, or the group does not read its source topic;"
                                            + " start a consumer, or pass it with --skip-gone --max-records 1");
                        }
                    }
                    result = execute(partition, result, stop);
                }
                offsetsLeft -= result.nextOffset() - result.firstOffset();
                next = result.nextOffset();
                reopened += result.reopened();
                skipped += result.skipped();
                gone += result.goneOffsets().size();
            }
        } finally {
            report.row(
                    partition.topic(), partition.partition(), first, next, end, reopened, skipped, gone, republished);
        }
    }

    private RedriveResult execute(TopicPartition partition, RedriveResult planned, long end) throws CommandFailure {
        RedriveResult result = call(partition, planned.firstOffset(), end, false);
        List<Long> missed = result.goneOffsets().stream()
                .filter(offset -> !planned.goneOffsets().contains(offset))
                .toList();
        if (!missed.isEmpty() && !options.skipGone) {
            throw new CommandFailure("the sources of offsets " + missed + " of " + partition
                    + " were deleted during the redrive; redrive those with --from-offset and --republish");
        }
        return result;
    }

    private static CommandFailure stopped(TopicPartition partition, long offset, String reason) {
        return new CommandFailure("stopped at offset " + offset + " of " + partition + ": " + reason);
    }

    private RedriveResult call(TopicPartition partition, long from, long to, boolean dryRun) {
        return admin.shareGroups()
                .redrive(group, partition, OptionalLong.of(from), (int) Math.max(1, to - from), dryRun);
    }

    /** The group's position passes a gone record only on request, or the record would be lost unnoticed. */
    private long executableEnd(TopicPartition partition, RedriveResult planned) throws CommandFailure {
        if (planned.goneOffsets().isEmpty() || options.republish || options.skipGone) {
            return planned.nextOffset();
        } else if (planned.goneOffsets().get(0) == planned.firstOffset()) {
            throw stopped(
                    partition,
                    planned.firstOffset(),
                    "its source record was deleted or replaced, or the group can no longer"
                            + " reopen it; add --republish or --skip-gone");
        }
        return planned.goneOffsets().get(0);
    }

    /**
     * Returns how many were published. Stops at a dead letter without a value, which holds no copy, and at one that
     * names a topic that the group does not read, since headers can be forged.
     */
    private int republish(TopicPartition partition, List<Long> offsets) throws IOException, CommandFailure {
        if (offsets.isEmpty()) {
            return 0;
        }
        Set<String> topics = new TreeSet<>();
        admin.shareGroups().describeShareGroup(group).partitions().keySet().forEach(id -> topics.add(id.topic()));
        Optional<String> bound = config(GroupConfigKey.SHARE_SOURCE_TOPIC);
        List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
        try (Consumer consumer = new Consumer(
                        cluster.consumerConfig(Map.of("enable.auto.commit", "false", "auto.offset.reset", "none")));
                Producer producer = new Producer(cluster.producerConfig(Map.of()))) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, offsets.get(0));
            while (consumer.position(partition) <= offsets.get(offsets.size() - 1)) {
                List<ConsumerRecord> letters = consumer.poll(POLL_TIMEOUT);
                if (letters.isEmpty()) {
                    throw new CommandFailure("timed out reading the dead letters of " + partition + "; retry later");
                }
                for (ConsumerRecord letter : letters) {
                    if (sent.size() < offsets.size()
                            && letter.offset() == offsets.get(sent.size())
                            && letter.value() != null
                            && letter.value().length > 0
                            && topics.contains(source(letter, "").topic())) {
                        boolean toQueue =
                                bound.equals(Optional.of(source(letter, "").topic()));
                        sent.add(producer.send(source(letter, toQueue ? group : "")));
                    }
                }
            }
            sent.forEach(CompletableFuture::join);
        } catch (CompletionException e) {
            throw new CommandFailure("failed to republish a dead letter of " + partition + ": "
                    + ErrorMessages.describe(Objects.requireNonNull(e.getCause())));
        }
        return sent.size();
    }

    /** @param queue the bound queue whose own topic gets the record; empty for the topic that it came from */
    @SuppressWarnings("NullAway") // javac drops @Nullable from the parameters of a compact constructor
    private static ProducerRecord source(ConsumerRecord letter, String queue) {
        Map<String, String> origin = new TreeMap<>();
        List<RecordHeader> headers = new ArrayList<>();
        for (RecordHeader header : letter.headers()) {
            if (!header.key().startsWith(DeadLetterHeaders.PREFIX)) {
                headers.add(header);
            } else if (header.value() != null) {
                origin.put(
                        header.key(),
                        StandardCharsets.UTF_8
                                .decode(header.value().duplicate())
                                .toString());
            }
        }
        if (!queue.isEmpty() && DeadLetterHeaders.isUnreadable(origin.getOrDefault(DeadLetterHeaders.MESSAGE, ""))) {
            ByteBuffer value = ByteBuffer.wrap(Objects.requireNonNull(letter.value()));
            headers.add(new RecordHeader(DeadLetterHeaders.UNREADABLE, DeadLetterHeaders.unreadableMark(queue, value)));
        }
        return new ProducerRecord(
                queue.isEmpty() ? Objects.requireNonNull(origin.get(DeadLetterHeaders.TOPIC)) : queue,
                queue.isEmpty()
                        ? Integer.valueOf(Objects.requireNonNull(origin.get(DeadLetterHeaders.PARTITION)))
                        : null,
                null,
                letter.key(),
                letter.value(),
                headers);
    }
}
