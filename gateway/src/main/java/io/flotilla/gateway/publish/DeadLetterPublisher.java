package io.flotilla.gateway.publish;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.share.DeadLetterSink;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.DeadLetterPolicy;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.model.record.share.DeadLetterHeaders;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Publishes dead letters with the headers of KIP-1191. The broker writes them with its own identity, where
 * {@link DeadLetterPolicy} allows it. Thread-safe.
 */
public record DeadLetterPublisher(PublishApi publish, Supplier<MetadataImage> image, Authorizer authorizer)
        implements DeadLetterSink {
    /** The most topics that one record may fail in, which bounds its path header. */
    private static final int PATH_MAX = 32;

    /** With the ten of a dead letter, the most headers that a redrive can receive. */
    private static final int HEADERS_MAX = 10_000 - 10;

    @Override
    public CompletableFuture<?> write(String group, String topic, List<Entry> entries) {
        var policy = new DeadLetterPolicy(authorizer, image.get(), group);
        String source = entries.get(0).record().getTopic();
        Optional<String> problem = policy.target().equals(topic)
                ? policy.problem(List.of(source))
                : Optional.of("the group's dead-letter topic has changed");
        if (problem.isPresent()) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, problem.get())
                    .exception());
        }
        boolean whole = policy.needsWholeCopies(source);
        boolean copy = whole || policy.image().shareGroupConfig(group).copyRecord();
        List<Entry> allowed = new ArrayList<>();
        for (Entry entry : entries) {
            List<String> path = path(entry.record());
            if (path.contains(topic) || path.size() > PATH_MAX) {
                refuse(
                        entry,
                        "the record has already failed in '" + topic + "', or in " + PATH_MAX
                                + " other topics; choose a dead-letter topic that forms no cycle");
            } else if (whole && (!entry.whole() || entry.record().getHeadersCount() > HEADERS_MAX)) {
                refuse(
                        entry,
                        "its dead letter would exceed the batch limit or 10,000 headers; save the record with a"
                                + " consumer, and remove it with delete-records once it is the oldest");
            } else {
                allowed.add(
                        copy ? entry : entry.with(withoutContent(entry.record()).build()));
            }
        }
        return send(group, topic, allowed, whole);
    }

    private static void refuse(Entry entry, String reason) {
        entry.onFailure().accept(new Failure(reason, true));
    }

    /** The topics that a record has failed in. A dead letter that a client has moved to another topic starts again. */
    private static List<String> path(ConsumedRecord record) {
        return record.getHeadersList().stream()
                .filter(header -> header.getKey().equals(DeadLetterHeaders.PATH))
                .map(header -> List.of(header.getValue().toStringUtf8().split(",", PATH_MAX + 1)))
                .filter(topics -> topics.get(topics.size() - 1).equals(record.getTopic())
                        && topics.stream()
                                .allMatch(name -> TopicName.validate(name).isEmpty()))
                .findFirst()
                .orElse(List.of(record.getTopic()));
    }

    private static ConsumedRecord.Builder withoutContent(ConsumedRecord record) {
        return record.toBuilder()
                .clearKey()
                .clearValue()
                .clearHeaders()
                .addHeaders(header(DeadLetterHeaders.PATH, String.join(",", path(record))));
    }

    /** Unless they must be whole, repairs the entries that the topic rejects for having no key or for their size. */
    private CompletableFuture<Void> send(String group, String topic, List<Entry> entries, boolean whole) {
        if (entries.isEmpty()) {
            return CompletableFuture.allOf();
        }
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic);
        entries.forEach(entry -> request.addRecords(record(group, topic, entry)));
        return publish.publishInternal(request.build(), "dead-letters").thenCompose(response -> {
            if (!response.hasError()) {
                return CompletableFuture.allOf();
            }
            FlotillaError error = Errors.ofMessage(response.getError());
            List<Entry> failed = IntStream.range(0, entries.size())
                    .filter(i -> response.getResultsCount() == 0
                            || response.getResults(i).hasError())
                    .mapToObj(entries::get)
                    .toList();
            boolean tooLarge = error.code() == ErrorCode.MESSAGE_TOO_LARGE;
            boolean invalid = tooLarge || error.code() == ErrorCode.INVALID_RECORD;
            List<Entry> repaired = whole
                    ? failed
                    : failed.stream()
                            .map(entry -> repair(group, entry, error.code()))
                            .toList();
            boolean unchanged = repaired.equals(failed);
            if (failed.size() > 1 && (tooLarge || (invalid && unchanged))) { // find the records at fault
                int half = failed.size() / 2;
                return send(group, topic, failed.subList(0, half), whole)
                        .thenCompose(first -> send(group, topic, failed.subList(half, failed.size()), whole));
            } else if (unchanged) {
                failed.forEach(entry -> entry.onFailure().accept(new Failure(error.toString(), invalid)));
                return CompletableFuture.allOf();
            }
            return send(group, topic, repaired, whole);
        });
    }

    /** A repaired record has a unique key and is no tombstone, so that a compacted topic accepts and keeps it. */
    private static Entry repair(String group, Entry entry, ErrorCode error) {
        ConsumedRecord.Builder record = entry.record().toBuilder();
        if (error == ErrorCode.MESSAGE_TOO_LARGE) {
            record = withoutContent(entry.record());
        } else if (error != ErrorCode.INVALID_RECORD || record.hasKey()) {
            return entry;
        }
        String key = group + ":" + record.getTopic() + ":" + record.getPartition() + ":" + record.getOffset();
        return entry.with(record.setKey(ByteString.copyFromUtf8(key))
                .setValue(record.getValue())
                .build());
    }

    private static PublishRecord.Builder record(String group, String topic, Entry entry) {
        ConsumedRecord source = entry.record();
        PublishRecord.Builder record = PublishRecord.newBuilder();
        source.getHeadersList().stream()
                .filter(header -> !header.getKey().startsWith(DeadLetterHeaders.PREFIX))
                .filter(header -> !header.getKey().equals(RecordDelay.HEADER)) // it would delay the letter
                .forEach(record::addHeaders);
        if (source.hasKey()) {
            record.setKey(source.getKey());
        }
        if (source.hasValue()) {
            record.setValue(source.getValue());
        }
        if (entry.letter().dueMs() > 0) {
            record.addHeaders(header(DeadLetterHeaders.DUE_MS, entry.letter().dueMs()));
        }
        return record.addHeaders(header(DeadLetterHeaders.TOPIC, source.getTopic()))
                .addHeaders(header(DeadLetterHeaders.PARTITION, source.getPartition()))
                .addHeaders(header(DeadLetterHeaders.OFFSET, source.getOffset()))
                .addHeaders(header(DeadLetterHeaders.GROUP, group))
                .addHeaders(
                        header(DeadLetterHeaders.DELIVERY_COUNT, entry.letter().deliveryCount()))
                .addHeaders(header(DeadLetterHeaders.MESSAGE, entry.letter().message()))
                .addHeaders(header(DeadLetterHeaders.SOURCE_ID, entry.sourceId()))
                .addHeaders(header(DeadLetterHeaders.GROUP_EPOCH, entry.groupEpoch()))
                .addHeaders(header(DeadLetterHeaders.PATH, String.join(",", path(source)) + "," + topic));
    }

    private static Header.Builder header(String key, Object value) {
        return Header.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value.toString()));
    }
}
