package io.flotilla.gateway.publish;

import com.google.protobuf.ByteString;
import io.flotilla.broker.queue.DeadLetterSink;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.record.DeadLetterHeaders;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Publishes dead letters with the headers of KIP-1191. The broker writes them with its own identity, so the topic must
 * opt in. Thread-safe.
 */
public record DeadLetterPublisher(PublishApi publish, Supplier<MetadataImage> image) implements DeadLetterSink {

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
        return send(group, topic, entries);
    }

    /** Repairs the entries that the topic rejects for having no key or for their size, and sends them again. */
    private CompletableFuture<PublishResponse> send(String group, String topic, List<Entry> entries) {
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic);
        entries.forEach(entry -> request.addRecords(record(group, entry)));
        return publish.open(CallContext.internal("dead-letters"))
                .publish(request.build())
                .thenCompose(response -> {
                    if (!response.hasError()) {
                        return CompletableFuture.completedFuture(response);
                    }
                    FlotillaError error = Errors.ofMessage(response.getError());
                    List<Entry> failed = IntStream.range(0, entries.size())
                            .filter(i -> response.getResultsCount() == 0
                                    || response.getResults(i).hasError())
                            .mapToObj(entries::get)
                            .toList();
                    if (error.code() == ErrorCode.MESSAGE_TOO_LARGE && failed.size() > 1) { // find the records at fault
                        int half = failed.size() / 2;
                        return send(group, topic, failed.subList(0, half))
                                .thenCompose(first -> send(group, topic, failed.subList(half, failed.size())));
                    }
                    List<Entry> repaired = failed.stream()
                            .map(entry -> repair(group, entry, error.code()))
                            .toList();
                    if (repaired.equals(failed)) {
                        throw error.exception();
                    }
                    return send(group, topic, repaired);
                });
    }

    /** A repaired record has a unique key and is no tombstone, so that a compacted topic accepts and keeps it. */
    private static Entry repair(String group, Entry entry, ErrorCode error) {
        ConsumedRecord.Builder record = entry.record().toBuilder();
        if (error == ErrorCode.MESSAGE_TOO_LARGE) {
            record.clearValue().clearHeaders();
        } else if (error != ErrorCode.INVALID_RECORD || record.hasKey()) {
            return entry;
        }
        String key = group + ":" + record.getTopic() + ":" + record.getPartition() + ":" + record.getOffset();
        return new Entry(
                entry.letter(),
                record.setKey(ByteString.copyFromUtf8(key))
                        .setValue(record.getValue())
                        .build());
    }

    private static PublishRecord.Builder record(String group, Entry entry) {
        ConsumedRecord source = entry.record();
        PublishRecord.Builder record = PublishRecord.newBuilder();
        source.getHeadersList().stream()
                .filter(header -> !header.getKey().startsWith(DeadLetterHeaders.PREFIX))
                .forEach(record::addHeaders);
        if (source.hasKey()) {
            record.setKey(source.getKey());
        }
        if (source.hasValue()) {
            record.setValue(source.getValue());
        }
        return record.addHeaders(header(DeadLetterHeaders.TOPIC, source.getTopic()))
                .addHeaders(header(DeadLetterHeaders.PARTITION, source.getPartition()))
                .addHeaders(header(DeadLetterHeaders.OFFSET, source.getOffset()))
                .addHeaders(header(DeadLetterHeaders.GROUP, group))
                .addHeaders(
                        header(DeadLetterHeaders.DELIVERY_COUNT, entry.letter().deliveryCount()))
                .addHeaders(header(DeadLetterHeaders.MESSAGE, entry.letter().message()));
    }

    private static Header.Builder header(String key, Object value) {
        return Header.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value.toString()));
    }
}
