package io.flotilla.cli.console;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.Interrupt;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.PartitionPatterns;
import io.flotilla.cli.common.ToolProperties;
import io.flotilla.cli.common.TopicFilter;
import io.flotilla.cli.common.UnreadRecords;
import io.flotilla.client.Admin;
import io.flotilla.client.AdminConfig;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerConfig;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.CorruptRecordException;
import io.flotilla.client.SubscriptionPattern;
import io.flotilla.client.TimestampType;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicReader;
import io.flotilla.client.WakeupException;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.server.input.ErrorMessages;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Prints the records of topics. */
@Command(
        name = "console-consumer",
        description = "Consume a topic and print record values, one per line: verbatim, or with --decode as JSON.",
        mixinStandardHelpOptions = true)
public final class ConsoleConsumerCommand implements Callable<Integer> {
    private static final Clock CLOCK = new SystemClock();
    private static final Duration POLL = Duration.ofMillis(200);
    private static final long FILTER_NOTE_NANOS = Duration.ofSeconds(2).toNanos();
    private static final String RESET = "auto.offset.reset";

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @ArgGroup(multiplicity = "1")
    private Source source = new Source();

    static final class Source {
        @Option(names = "--topic", paramLabel = "NAME", description = "topic to consume")
        private @Nullable String topic;

        @Option(
                names = "--include",
                paramLabel = "REGEX",
                description = "consume topics whose full name matches; commas separate alternatives")
        private @Nullable String include;
    }

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description = "join this consumer group and resume from its committed offsets; default: consume all "
                    + "partitions without a group")
    private @Nullable String group;

    @Option(names = "--partition", paramLabel = "N", description = "consume only this partition")
    private @Nullable Integer partition;

    @Option(
            names = "--offset",
            paramLabel = "OFFSET",
            description = "with --partition: start offset (earliest, latest or a number)")
    private @Nullable String offset;

    @Option(
            names = "--from-beginning",
            description = "start at the earliest offset instead of the latest; with --group, only for partitions "
                    + "without a committed offset")
    private boolean fromBeginning;

    @Option(names = "--max-messages", paramLabel = "N", description = "exit after N records; default: -1 (no limit)")
    private long maxMessages = -1;

    @Option(
            names = "--timeout-ms",
            paramLabel = "MS",
            description = "exit if no record arrives for this long; default: -1 (never)")
    private long timeoutMs = -1;

    @Option(
            names = "--decode",
            description = "print keys and values that have a registered schema as JSON; print the others as usual")
    private boolean decode;

    @Option(
            names = "--filter",
            paramLabel = "CONDITION",
            description = "with --topic and no group: the broker sends only the records that this selects, such as"
                    + " \"region = 'eu'\"; their epochs and timestamp types are unknown")
    private @Nullable String filter;

    @Option(names = "--skip-message-on-error", description = "skip a record that cannot be printed, or a corrupt batch")
    private boolean skipOnError;

    @Option(
            names = "--isolation-level",
            paramLabel = "LEVEL",
            description = "read_committed (default), or read_uncommitted to include open and aborted transactions")
    private @Nullable String isolationLevel;

    @Option(
            names = {"--consumer-property", "--command-property"},
            paramLabel = "KEY=VALUE",
            description = "client config")
    private Map<String, String> properties = new TreeMap<>();

    @Option(
            names = {"--property", "--formatter-property"},
            paramLabel = "KEY=VALUE",
            description = "print.timestamp, print.partition, print.offset, print.epoch, print.headers, print.key,"
                    + " print.value =true or false; key.separator (default: a tab), line.separator, headers.separator,"
                    + " null.literal; key.deserializer, value.deserializer, headers.deserializer, for example"
                    + " LongDeserializer")
    private Map<String, String> printing = new TreeMap<>();

    @Option(names = "--formatter-config", paramLabel = "FILE", description = "formatter properties file")
    private @Nullable Path formatterConfig;

    @Option(
            names = "--formatter",
            defaultValue = "DefaultMessageFormatter",
            paramLabel = "CLASS",
            description =
                    "Kafka formatter name: DefaultMessageFormatter, or NoOpMessageFormatter, which prints " + "nothing")
    private String formatter = "";

    /** Bypasses picocli's writer, which would re-encode the bytes. Both wrap System.out and share its error flag. */
    private final PrintStream stdout =
            new PrintStream(new BufferedOutputStream(System.out), false, StandardCharsets.UTF_8);

    private long processed;
    private volatile boolean interrupted;

    @Override
    public Integer call() throws IOException, CommandFailure {
        offset = offset == null ? null : offset.toLowerCase(Locale.ROOT);
        maxMessages = maxMessages == -1 ? Long.MAX_VALUE : maxMessages;
        checkUsage();
        RecordFormat format = RecordFormat.of(ToolProperties.merge(
                formatterConfig, printing, spec.commandLine().getErr()));
        try (Interrupt interrupt = new Interrupt();
                RecordSchemas schemas = decode ? new RecordSchemas(cluster, properties) : null) {
            print(
                    schemas == null
                            ? format
                            : format.decoding(schemas, spec.commandLine().getErr()::println),
                    interrupt);
        }
        return 0;
    }

    private void print(RecordFormat format, Interrupt interrupt) throws IOException, CommandFailure {
        ConsumerConfig config = ConsumerConfig.of(config());
        if (filter != null) {
            require(
                    config.group().isEmpty(),
                    "consumer groups have no filter; omit --group and group.id, or set share.filter on a share group");
            interrupt.onInterrupt(() -> interrupted = true);
            printFiltered(config, format);
            return;
        }
        try (Consumer consumer = new Consumer(config)) {
            interrupt.onInterrupt(consumer::wakeup);
            start(consumer, config.group().isPresent());
            read(consumer, format);
        } catch (WakeupException e) {
            // Ctrl-C is a normal exit.
        } finally {
            spec.commandLine().getErr().println("Processed a total of " + processed + " messages");
        }
    }

    private void printFiltered(ConsumerConfig config, RecordFormat format) throws IOException, CommandFailure {
        PrintWriter err = spec.commandLine().getErr();
        require(
                offset != null || fromBeginning || !configured(RESET).equalsIgnoreCase("none"),
                "auto.offset.reset=none needs a start; give --from-beginning, or --partition and --offset");
        checkExists(String.valueOf(source.topic));
        var reader = new TopicReader(new AdminConfig(config.client(), config.apiTimeoutMs()), readRequest(config));
        long startNanos = CLOCK.nanos();
        long idleSinceNanos = startNanos;
        boolean noted = false;
        reader.onUnreadable(record -> err.println("warning: the filter cannot read offset " + record.getOffset()
                + " of partition " + record.getPartition() + ": " + record.getReason()));
        try (reader) {
            while (!interrupted && !reader.isAtEnd() && processed < maxMessages) {
                long skippedBefore = reader.skippedRecords();
                long unreadableBefore = reader.unreadableRecords();
                List<ConsumedRecord> records = reader.poll(POLL);
                long nowNanos = CLOCK.nanos();
                for (ConsumedRecord record : records) {
                    print(RecordFormat.toRecord(record), null, format);
                }
                stdout.flush();
                OutputOptions.failIfOutputLost(spec.commandLine().getOut());
                processed += records.size();
                // The timeout is for a read that has started. If it cannot start, the reader fails.
                if (!records.isEmpty()
                        || reader.skippedRecords() > skippedBefore
                        || reader.unreadableRecords() > unreadableBefore
                        || reader.nextOffsets().isEmpty()) {
                    idleSinceNanos = nowNanos;
                } else if (hasTimedOut(nowNanos - idleSinceNanos)) {
                    break;
                }
                if (!noted && processed == 0 && skippedBefore > 0 && nowNanos - startNanos >= FILTER_NOTE_NANOS) {
                    noted = true;
                    err.println("warning: the filter has selected none of " + skippedBefore + " records so far");
                }
            }
        } finally {
            err.println("Processed a total of " + processed + " messages");
            err.println("The filter skipped " + reader.skippedRecords() + " messages");
        }
        if (reader.unreadableRecords() > 0) {
            throw new CommandFailure("the filter could not read " + reader.unreadableRecords()
                    + " messages; to see one, give its --partition and --offset without --filter");
        }
    }

    /** The reader would wait for a missing topic or partition. */
    private void checkExists(String topic) throws IOException, CommandFailure {
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            for (TopicDescription found : admin.describeTopics(List.of(topic)).values()) {
                int last = found.partitions().size() - 1;
                if (partition != null && (partition < 0 || partition > last)) {
                    throw new CommandFailure(
                            "topic '" + topic + "' has no partition " + partition + "; use 0 to " + last);
                }
            }
        }
    }

    private ReadRequest readRequest(ConsumerConfig config) throws IOException {
        ReadRequest.Builder request = ReadRequest.newBuilder()
                .setTopic(source.topic)
                .setFilter(filter)
                .setMaxRecords(Math.max(0, maxMessages))
                .setIsolationLevel(
                        config.readCommitted()
                                ? IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                                : IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED);
        if (partition != null) {
            request.setPartition(partition);
        }
        String start = offset != null ? offset : fromBeginning ? "earliest" : configured(RESET);
        if (start.matches("\\d+")) {
            return request.setOffset(Long.parseLong(start)).build();
        }
        boolean earliest = start.equalsIgnoreCase("earliest");
        return request.setPosition(earliest ? Position.POSITION_EARLIEST : Position.POSITION_LATEST)
                .build();
    }

    private boolean hasTimedOut(long idleNanos) {
        return timeoutMs >= 0 && idleNanos / 1_000_000 >= timeoutMs;
    }

    private void checkUsage() {
        if (filter != null) {
            require(source.topic != null, "--filter requires --topic");
            require(
                    filter.indexOf(0xFFFD) < 0,
                    "--filter: a character cannot be decoded; use UTF-8, and set LC_ALL=C.UTF-8");
            RecordFilter.validate(filter).ifPresent(problem -> require(false, "--filter: " + problem));
        }
        require(partition == null || source.topic != null, "--partition requires --topic");
        require(partition == null || group == null, "--partition and --group are mutually exclusive");
        require(offset == null || partition != null, "--offset requires --partition");
        require(offset == null || !fromBeginning, "--offset and --from-beginning are mutually exclusive");
        require(
                offset == null || isOffset(offset),
                "--offset: '" + offset + "' is neither earliest, latest nor a number");
        require(
                isolationLevel == null || isolationLevel.matches("read_(un)?committed"),
                "--isolation-level: '" + isolationLevel + "' is neither read_uncommitted nor read_committed");
        require(
                formatter.matches("([a-z.]+\\.)?(Default|NoOp)MessageFormatter"),
                "--formatter: '" + formatter + "' is neither DefaultMessageFormatter nor NoOpMessageFormatter;"
                        + " --output json prints records for programs");
        require(
                !fromBeginning
                        || properties.getOrDefault(RESET, "earliest").trim().equalsIgnoreCase("earliest"),
                "--from-beginning and auto.offset.reset=" + properties.get(RESET) + " are mutually exclusive");
    }

    private static boolean isOffset(String text) {
        return text.equals("earliest") || text.equals("latest") || text.matches("\\d{1,18}");
    }

    private void require(boolean holds, String message) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    /** Flags override --consumer-property, which overrides --command-config. */
    private Map<String, String> config() throws IOException, CommandFailure {
        Map<String, String> overrides = new TreeMap<>(properties);
        if (group != null) {
            override(overrides, ConsumerConfig.GROUP_ID, group, "--group");
        }
        if (isolationLevel != null) {
            override(overrides, ConsumerConfig.ISOLATION_LEVEL, isolationLevel, "--isolation-level");
        }
        if (fromBeginning) {
            override(overrides, RESET, "earliest", "--from-beginning");
        } else if ("earliest".equals(offset) && configured(RESET).isEmpty()) {
            overrides.put(RESET, "earliest");
        }
        if (group == null && configured(ConsumerConfig.GROUP_ID).isEmpty()) {
            overrides.put(ConsumerConfig.ENABLE_AUTO_COMMIT, "false");
        }
        return cluster.consumerConfig(overrides);
    }

    private String configured(String key) throws IOException {
        return properties
                .getOrDefault(key, cluster.fileValues().getOrDefault(key, ""))
                .trim();
    }

    private void override(Map<String, String> overrides, String key, String value, String flag) throws IOException {
        String other = configured(key);
        if (!other.isEmpty() && !other.equals(value)) {
            spec.commandLine()
                    .getErr()
                    .println("warning: " + flag + " overrides " + key + "=" + ErrorMessages.excerpt(other));
        }
        overrides.put(key, value);
    }

    private void start(Consumer consumer, boolean hasGroup) throws IOException, CommandFailure {
        if (!hasGroup || partition != null) {
            Collection<TopicPartition> partitions = partitions();
            consumer.assign(partitions);
            if ("earliest".equals(offset)) {
                consumer.seekToBeginning(partitions);
            } else if ("latest".equals(offset)) {
                consumer.seekToEnd(partitions);
            } else if (offset != null) {
                consumer.seek(partitions.iterator().next(), Long.parseLong(offset));
            }
        } else if (source.topic != null) {
            consumer.subscribe(List.of(source.topic));
        } else {
            consumer.subscribe(new SubscriptionPattern(TopicFilter.regex(String.valueOf(source.include))));
        }
    }

    private Collection<TopicPartition> partitions() throws IOException, CommandFailure {
        if (partition != null) {
            return List.of(new TopicPartition(String.valueOf(source.topic), partition));
        }
        PartitionPatterns patterns = PartitionPatterns.of(source.include == null ? ".*" : source.include, List.of());
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            Map<String, TopicDescription> topics =
                    source.topic == null ? admin.describeTopics() : admin.describeTopics(List.of(source.topic));
            Collection<TopicPartition> chosen = patterns.among(topics.values());
            if (chosen.isEmpty()) {
                throw new CommandFailure("no topic matches " + source.include);
            }
            return chosen;
        }
    }

    private void read(Consumer consumer, RecordFormat format) throws CommandFailure {
        long idleSinceNanos = CLOCK.nanos();
        while (processed < maxMessages) {
            List<ConsumerRecord> records = poll(consumer);
            long nowNanos = CLOCK.nanos();
            if (!records.isEmpty()) {
                idleSinceNanos = nowNanos;
            } else if (hasTimedOut(nowNanos - idleSinceNanos)) {
                return;
            }
            print(consumer, records, format);
        }
    }

    private List<ConsumerRecord> poll(Consumer consumer) throws CommandFailure {
        while (true) {
            try {
                return consumer.poll(POLL);
            } catch (CorruptRecordException e) {
                if (!skipOnError) {
                    throw new CommandFailure(ErrorMessages.describe(e) + "; --skip-message-on-error skips the batch");
                }
                spec.commandLine()
                        .getErr()
                        .println("skipped " + e.partition() + " offsets " + e.offset() + " to " + (e.nextOffset() - 1)
                                + ": the batch is corrupt");
                consumer.seek(e.partition(), e.nextOffset());
            }
        }
    }

    private void print(Consumer consumer, List<ConsumerRecord> records, RecordFormat format) throws CommandFailure {
        PrintWriter out = spec.commandLine().getOut();
        int printed = 0;
        try {
            while (printed < records.size() && processed + printed < maxMessages) {
                ConsumerRecord record = records.get(printed);
                print(record, consumer.timestampType(record), format);
                printed++;
            }
        } finally {
            stdout.flush();
            if (out.checkError()) { // it is unknown which records were written
                printed = 0;
            }
            processed += printed;
            UnreadRecords.seekBack(consumer, records.subList(printed, records.size()));
        }
        OutputOptions.failIfOutputLost(out);
    }

    private void print(ConsumerRecord record, @Nullable TimestampType timestampType, RecordFormat format)
            throws CommandFailure {
        try {
            if (!formatter.endsWith("NoOpMessageFormatter")) {
                stdout.writeBytes(
                        output.isJson()
                                ? format.json(record).getBytes(StandardCharsets.UTF_8)
                                : format.format(record, timestampType));
            }
        } catch (CommandFailure e) {
            String place = record.topicPartition() + " at offset " + record.offset() + ": " + e.getMessage();
            if (!skipOnError) {
                throw new CommandFailure(place);
            }
            spec.commandLine().getErr().println("skipped " + place);
        }
    }
}
