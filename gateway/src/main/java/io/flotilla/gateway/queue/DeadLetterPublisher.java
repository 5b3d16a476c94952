package io.flotilla.gateway.queue;

import com.google.protobuf.ByteString;
import io.flotilla.broker.queue.DeadLetterSink;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.PublishResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Publishes dead letters with the headers of KIP-1191. The broker writes them with its own identity, so the topic must
 * opt in. Thread-safe.
 */
public record DeadLetterPublisher(PublishApi publish, Supplier<MetadataImage> image) implements DeadLetterSink {

    public static final String HEADER_PREFIX = "__dlq.errors.";

    private static final TopicConfigKey OPT_IN = TopicConfigKey.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE;

    @Override
    public CompletableFuture<?> write(String group, String topic, List<Entry> entries) {
        if (image.get()
                .topics()
                .named(topic)
                .filter(found -> Boolean.parseBoolean(OPT_IN.valueIn(found.configs())))
                .isEmpty()) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.INVALID_CONFIG,
                            "dead-letter topic '" + topic + "' must exist, and have " + OPT_IN.key() + "=true")
                    .exception());
        }
        return send(group, topic, entries, true);
    }

    /** Sends the entries that the topic rejects once more, without their records' content. */
    private CompletableFuture<PublishResponse> send(String group, String topic, List<Entry> entries, boolean copy) {
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic);
        entries.forEach(entry -> request.addRecords(record(group, entry, copy)));
        return publish.open(CallContext.internal("dead-letters"))
                .publish(request.build())
                .thenCompose(response -> {
                    if (!response.hasError()) {
                        return CompletableFuture.completedFuture(response);
                    }
                    FlotillaError error = Errors.ofMessage(response.getError());
                    if (error.code().mayPass() || !copy) {
                        throw error.exception();
                    } else if (response.getResultsCount() == 0
                            && entries.size() > 1) { // rejected as a whole: find the record at fault
                        int half = entries.size() / 2;
                        return send(group, topic, entries.subList(0, half), true)
                                .thenCompose(first -> send(group, topic, entries.subList(half, entries.size()), true));
                    }
                    List<Entry> rejected = IntStream.range(0, entries.size())
                            .filter(i -> response.getResultsCount() == 0
                                    || response.getResults(i).hasError())
                            .mapToObj(entries::get)
                            .toList();
                    boolean onlyTooLarge = response.getResultsList().stream()
                            .filter(PublishResult::hasError)
                            .allMatch(result ->
                                    Errors.ofMessage(result.getError()).code() == error.code());
                    if (error.code() != ErrorCode.MESSAGE_TOO_LARGE || !onlyTooLarge) {
                        throw error.exception();
                    }
                    return send(group, topic, rejected, false);
                });
    }

    private static PublishRecord.Builder record(String group, Entry entry, boolean copy) {
        ConsumedRecord source = entry.record();
        PublishRecord.Builder record = PublishRecord.newBuilder();
        if (copy) {
            source.getHeadersList().stream()
                    .filter(header -> !header.getKey().startsWith(HEADER_PREFIX))
                    .forEach(record::addHeaders);
            if (source.hasKey()) {
                record.setKey(source.getKey());
            }
            if (source.hasValue()) {
                record.setValue(source.getValue());
            }
        }
        return record.addHeaders(header("topic", source.getTopic()))
                .addHeaders(header("partition", source.getPartition()))
                .addHeaders(header("offset", source.getOffset()))
                .addHeaders(header("group", group))
                .addHeaders(header("delivery.count", entry.letter().deliveryCount()))
                .addHeaders(header("message", entry.letter().message()));
    }

    private static Header.Builder header(String name, Object value) {
        return Header.newBuilder().setKey(HEADER_PREFIX + name).setValue(ByteString.copyFromUtf8(value.toString()));
    }
}
