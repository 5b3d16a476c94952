package io.flotilla.server.http.api;

import io.flotilla.gateway.consume.RecordSearch;
import io.flotilla.gateway.json.RecordDecoder;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.gateway.stream.StreamSession;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.HttpException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads one page of a topic, or streams it as server-sent events if the client accepts them. Thread-safe. */
final class ReadRoute {
    static final List<String> PARAMETERS = List.of(
            "partition",
            "position",
            "offset",
            "timestamp_ms",
            "cursor",
            "end_cursor",
            "contains",
            "include_binary",
            "filter",
            "max_records",
            "encoding",
            "decode",
            "isolation_level");

    private static final int PAGE_RECORDS_DEFAULT = 100;
    private static final int PAGE_RECORDS_MAX = 10_000;
    private static final long PAGE_TIMEOUT_MS = 5_000;
    private static final long KEEP_ALIVE_MS = 10_000;

    private static final int CURSOR_BYTES_PER_PARTITION = 160;
    private static final Pattern ACCEPTS_EVENTS =
            Pattern.compile("(?i)text/event-stream(?!\\s*;\\s*q=0(\\.0*)?\\s*(,|$))");

    private final LongRequests longRequests;

    ReadRoute(LongRequests longRequests) {
        this.longRequests = longRequests;
    }

    void read(ApiCall call) {
        Exchange exchange = call.exchange();
        boolean tail = exchange.method().equals("GET")
                && exchange.headers().getAll("Accept").stream().anyMatch(ACCEPTS_EVENTS.asPredicate());
        boolean base64 = call.base64();
        ReadRequest.Builder request = request(call, tail);
        if (tail
                && (call.parameters().containsKey("contains")
                        || call.parameters().containsKey("end_cursor"))) {
            throw HttpException.invalid(400, "contains and end_cursor apply to a page, not to a tail; omit them");
        } else if (tail) {
            longRequests.add(exchange);
        }
        withTopic(call, request, topic -> {
            Cursor end = cursor(call, "end_cursor", request, topic.id());
            Cursor cursor = applyCursor(call, request, topic.id());
            if (tail) {
                RecordTail sink = new RecordTail(
                        call, cursor, base64, !request.getFilter().isEmpty());
                sink.attach(open(call, request, null, sink));
                exchange.every(KEEP_ALIVE_MS, sink::keepAlive);
            } else {
                RecordSearch search = search(call);
                RecordPage sink = new RecordPage(exchange, call.memory(), cursor, base64, request, search);
                open(
                        call,
                        call.parameters().containsKey("contains") ? request.clearMaxRecords() : request,
                        end == null ? null : end.offsets(),
                        sink);
                exchange.every(PAGE_TIMEOUT_MS + registryWaitMs(request), () -> sink.fail(timedOut(call)));
            }
        });
    }

    /** The bytes that a search reads count against the caller's quota, although few of them are sent. */
    private static @Nullable RecordSearch search(ApiCall call) {
        String text = call.parameters().get("contains");
        boolean includeBinary = call.choice("include_binary", "false", "true").equals("true");
        return text == null && !call.parameters().containsKey("filter")
                ? null
                : new RecordSearch(
                        text, includeBinary, bytes -> call.recordQuota(QuotaKey.Type.CONSUMER_BYTE_RATE, bytes));
    }

    /** Continues on a worker thread if the caller may read the topic, with memory charged for a cursor. */
    static void withTopic(ApiCall call, ReadRequest.Builder request, Consumer<TopicImage> next) {
        String cursor = cursorText(call);
        Predicate<TopicId> resumes = id -> cursor != null && Cursor.belongsTo(cursor, id);
        call.then(call.backend().streams().resolve(request, resumes, call.lookup()), topic -> {
            int partitions = request.hasPartition() ? 1 : topic.partitions().size();
            call.memory().charge((long) CURSOR_BYTES_PER_PARTITION * partitions);
            next.accept(topic);
        });
    }

    static StreamSession open(
            ApiCall call,
            ReadRequest.Builder request,
            @Nullable Map<Integer, Long> endOffsets,
            ResponseSink<ReadResponse> sink) {
        StreamSession session = call.backend().streams().read(request.build(), endOffsets, call.caller(), sink);
        call.exchange().onFinished(session::cancel);
        return session;
    }

    /** Extends a timeout, so that an unavailable schema is reported as such. */
    static long registryWaitMs(ReadRequest.Builder request) {
        return request.getDecode() || !request.getFilter().isEmpty() ? RecordDecoder.REGISTRY_WAIT_MS : 0;
    }

    /** For a read that was authorized. Names an offline partition that the read needs, if there is one. */
    static FlotillaError timedOut(ApiCall call) {
        String topic = call.resource();
        OptionalLong only = call.number("partition", 0, Integer.MAX_VALUE);
        List<Integer> offline = call.backend().topics().offlinePartitions(topic).stream()
                .filter(partition -> only.orElse(partition) == partition)
                .toList();
        String message;
        if (offline.isEmpty()) {
            message = (only.isPresent() ? "partition " + topic + "-" + only.getAsLong() : "topic '" + topic + "'")
                    + " could not be read in time; retry, or check the leaders with GET /v1/topics/" + topic;
        } else {
            message = "partition " + topic + "-" + offline.getFirst()
                    + (offline.size() == 1 ? " is" : " and " + (offline.size() - 1) + " more are")
                    + " offline; start the brokers that have the replicas, or read a partition that is online";
        }
        return FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, message);
    }

    static ReadRequest.Builder request(ApiCall call, boolean tail) {
        List<String> starts = Stream.of("position", "offset", "timestamp_ms")
                .filter(call.parameters()::containsKey)
                .toList();
        if (starts.size() > 1) {
            throw HttpException.invalid(400, String.join(" and ", starts) + " each say where to start; give one");
        }
        boolean latest = call.choice("position", "earliest", "latest").equals("latest");
        boolean committed = call.choice("isolation_level", "read_committed", "read_uncommitted")
                .equals("read_committed");
        ReadRequest.Builder request = ReadRequest.newBuilder()
                .setIsolationLevel(
                        committed
                                ? IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                                : IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED)
                .setTopic(call.resource())
                .setPosition(latest ? Position.POSITION_LATEST : Position.POSITION_EARLIEST)
                .setStopAtEnd(!tail)
                .setDecode(call.decode())
                .setMaxRecords(tail ? 0 : PAGE_RECORDS_DEFAULT)
                .setMaxMessageBytes(Integer.MAX_VALUE);
        String filter = call.parameters().get("filter");
        if (filter != null) {
            RecordFilter.validate(filter).ifPresent(problem -> {
                throw HttpException.invalid(400, problem);
            });
            request.setFilter(filter);
        }
        call.number("partition", 0, Integer.MAX_VALUE).ifPresent(partition -> request.setPartition((int) partition));
        call.number("offset", 0, Long.MAX_VALUE).ifPresent(request::setOffset);
        call.number("timestamp_ms", 0, Long.MAX_VALUE).ifPresent(request::setTimestampMs);
        call.number("max_records", 1, tail ? Long.MAX_VALUE : PAGE_RECORDS_MAX).ifPresent(request::setMaxRecords);
        return request;
    }

    /** A cursor overrides the start in the URL, which an EventSource repeats when it reconnects. */
    private static Cursor applyCursor(ApiCall call, ReadRequest.Builder request, TopicId topic) {
        String text = cursorText(call);
        if (text == null) {
            return newCursor(call, request, topic);
        }
        Cursor cursor = decode(call, text, request, topic);
        // Partitions that were added since the cursor was issued are read from their start.
        cursor.applyTo(request.setPosition(Position.POSITION_EARLIEST));
        return cursor;
    }

    private static @Nullable String cursorText(ApiCall call) {
        String lastEventId = call.exchange().headers().get("Last-Event-ID", "");
        return lastEventId.isEmpty() ? call.parameters().get("cursor") : lastEventId;
    }

    static Cursor newCursor(ApiCall call, ReadRequest.Builder request, TopicId topic) {
        int partition = request.hasPartition() ? request.getPartition() : Cursor.ALL_PARTITIONS;
        return new Cursor(topic, partition, call.backend().topics().featureLevel());
    }

    static @Nullable Cursor cursor(ApiCall call, String parameter, ReadRequest.Builder request, TopicId topic) {
        String text = call.parameters().get(parameter);
        return text == null ? null : decode(call, text, request, topic);
    }

    /** Limits the request to the cursor's partition, if it has one. */
    private static Cursor decode(ApiCall call, String text, ReadRequest.Builder request, TopicId topic) {
        Cursor cursor = Cursor.decode(text, topic, call.backend().topics().featureLevel());
        if (request.hasPartition() && request.getPartition() != cursor.partition()) {
            throw HttpException.invalid(
                    400,
                    "the cursor is not from a read of partition " + request.getPartition()
                            + "; omit partition or the cursor");
        }
        if (cursor.partition() != Cursor.ALL_PARTITIONS) {
            request.setPartition(cursor.partition());
        }
        return cursor;
    }
}
