package io.flotilla.cli.console;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.ToolProperties;
import io.flotilla.cli.common.UnreportedFailures;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerConfig;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Sends each line of standard input as a record. */
@Command(
        name = "console-producer",
        description = "Produce each line of standard input as a record: verbatim, or with --encode by its schema.",
        mixinStandardHelpOptions = true)
public final class ConsoleProducerCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private EncodeOptions encoding = new EncodeOptions();

    @Option(names = "--topic", required = true, paramLabel = "NAME", description = "topic to produce to")
    private String topic = "";

    @Option(
            names = {"--producer-property", "--command-property"},
            paramLabel = "KEY=VALUE",
            description = "client config, for example acks=1 or compression.type=zstd")
    private Map<String, String> properties = new TreeMap<>();

    @Option(
            names = {"--property", "--reader-property"},
            paramLabel = "KEY=VALUE",
            description = "line reader properties: parse.key, key.separator (default: a tab), parse.headers, "
                    + "headers.delimiter (a tab), headers.separator (,), headers.key.separator (:), null.marker, "
                    + "ignore.error; the field order is HEADERS, KEY, VALUE")
    private Map<String, String> reading = new TreeMap<>();

    @Option(names = "--reader-config", paramLabel = "FILE", description = "line reader properties file")
    private @Nullable Path readerConfig;

    @Option(
            names = "--compression-codec",
            arity = "0..1",
            fallbackValue = "gzip",
            paramLabel = "CODEC",
            description = "none, gzip (if CODEC is omitted), snappy, lz4 or zstd; sets compression.type")
    private @Nullable String codec;

    @Option(names = "--sync", description = "wait for each acknowledgement before sending the next record")
    private boolean sync;

    @Option(
            names = "--delay-ms",
            paramLabel = "MS",
            description = "queues and other share groups deliver each record this long after its append")
    private @Nullable Long delayMs;

    @Override
    public Integer call() throws IOException, CommandFailure {
        Optional.ofNullable(delayMs).flatMap(RecordDelay::validate).ifPresent(defect -> {
            throw new ParameterException(spec.commandLine(), "--delay-ms: " + defect);
        });
        LineFormat format = LineFormat.of(
                topic,
                ToolProperties.merge(readerConfig, reading, spec.commandLine().getErr()));
        if (encoding.encodesKeys() && !format.parsesKeys()) {
            throw new ParameterException(spec.commandLine(), "encoding keys requires --property parse.key=true");
        }
        try (EncodeOptions encoder = encoding) {
            encoder.load(topic, cluster, properties);
            return produce(format);
        }
    }

    private int produce(LineFormat format) throws IOException, CommandFailure {
        if (codec != null) {
            properties.put("compression.type", codec);
        }
        AtomicLong sent = new AtomicLong();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Map<String, String> config = cluster.producerConfig(properties);
        LineReader lines = new LineReader(System.in, ProducerConfig.of(config).maxRequestBytes());
        Map<String, Double> metrics = Map.of();
        try (Producer producer = new Producer(config)) {
            for (byte[] line = lines.next(); line != null && failure.get() == null; line = lines.next()) {
                long number = lines.lineNumber();
                if (!encoding.encodesValues() && number == 1) {
                    warnIfUtf16(line);
                } else if (encoding.encodesValues() && format.isBlank(line)) {
                    continue;
                }
                var record = encoding.encode(format.record(line, number), lines);
                var unused = producer.send(delayed(record), (done, e) -> {
                    if (e == null) {
                        sent.incrementAndGet();
                    } else {
                        failure.compareAndSet(null, e);
                    }
                });
                if (sync) {
                    producer.flush();
                }
            }
            producer.flush();
            metrics = producer.metrics();
        } catch (CommandFailure e) {
            failure.compareAndSet(null, e);
        }
        Throwable first = failure.get();
        if (first != null) {
            throw new CommandFailure(
                    sent.get() + " records were acknowledged before the failure: " + ErrorMessages.describe(first));
        }
        UnreportedFailures.requireNone(metrics);
        spec.commandLine().getErr().println("sent " + sent.get() + " records to " + topic);
        return 0;
    }

    private ProducerRecord delayed(ProducerRecord record) {
        return delayMs == null ? record : record.withDelay(Duration.ofMillis(delayMs));
    }

    private void warnIfUtf16(byte[] firstLine) {
        String head = HexFormat.of().formatHex(Arrays.copyOf(firstLine, 2));
        if (head.equals("fffe") || head.equals("feff")) {
            spec.commandLine()
                    .getErr()
                    .println("warning: the input looks like UTF-16 and is sent unchanged;"
                            + " to send it as text, pipe it through iconv -f UTF-16 -t UTF-8");
        }
    }
}
