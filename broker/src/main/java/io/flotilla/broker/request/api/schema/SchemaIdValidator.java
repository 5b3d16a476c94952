package io.flotilla.broker.request.api.schema;

import io.flotilla.broker.replication.partition.context.SchemaIdChecker;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.image.SchemaValidation;
import io.flotilla.model.image.SubjectNameStrategy;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.payload.SchemaIdScan;
import io.flotilla.model.wire.StatusErrors;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Accepts the ids of the versions, not deleted, of the subjects that a topic's strategies name. Thread-safe.
 *
 * @param records has the id of a {@link RecordSubject} if that subject has it
 */
public record SchemaIdValidator(SubjectIdCache<String> subjects, SubjectIdCache<RecordSubject> records)
        implements SchemaIdChecker {
    private static final CompletableFuture<Optional<BatchDefect>> VALID =
            CompletableFuture.completedFuture(Optional.empty());

    /** The subject whose name is the prefix and the name of the schema's record. */
    public record RecordSubject(String prefix, SchemaKey schema) {}

    @Override
    public CompletableFuture<Optional<BatchDefect>> check(String topic, SchemaValidation validation, SchemaIdScan ids) {
        return check(topic, "key", validation.keyStrategy(), ids.keys())
                .thenCombine(
                        check(topic, "value", validation.valueStrategy(), ids.values()),
                        (key, value) -> key.or(() -> value));
    }

    private CompletableFuture<Optional<BatchDefect>> check(
            String topic, String part, @Nullable SubjectNameStrategy strategy, SchemaIdScan.@Nullable Field field) {
        if (strategy == null || field == null) {
            return VALID;
        }
        boolean byRecord = strategy != SubjectNameStrategy.TOPIC_NAME;
        String name = strategy.prefix(topic) + (byRecord ? "RECORD" : part);
        String subject = "subject '" + name + (byRecord ? "', where RECORD is the full name of its record" : "'");
        Map<SchemaKey, Integer> used = field.firstRecords();
        if (field.firstWithoutId() >= 0) {
            return rejected("the " + part + " of record " + field.firstWithoutId() + " of the batch has no schema id,"
                    + " which confluent." + part + ".schema.validation requires; write it with a schema registry's"
                    + " serializer, or publish it as " + part + "_json, with a schema of " + subject);
        } else if (used.size() > SchemaIdScan.DISTINCT_MAX) {
            return rejected("the " + part + "s of the batch have more than " + SchemaIdScan.DISTINCT_MAX
                    + " different schema ids; use those of " + subject + ", or send smaller batches");
        } else if (used.isEmpty()) {
            return VALID;
        }
        return (byRecord
                        ? firstUnknownRecord(strategy.prefix(topic), used.keySet())
                        : firstUnknown(name, used.keySet()))
                .handle((unknown, failure) -> failure == null
                        ? unknown.flatMap(id -> invalid("the " + part + " of record " + used.get(id)
                                + " of the batch has schema id " + id + ", which is not a version of " + subject
                                + "; register the schema under that subject, and check which registry the producer"
                                + " uses"))
                        : Optional.of(new BatchDefect(
                                BatchDefect.Kind.UNVERIFIED,
                                "the leader cannot read subject '" + name + "' to validate the schema ids; retry: "
                                        + StatusErrors.ofFailure(failure).message())));
    }

    private CompletableFuture<Optional<SchemaKey>> firstUnknown(String subject, Set<SchemaKey> ids) {
        return subjects.idsOf(subject, ids)
                .thenApply(
                        known -> ids.stream().filter(id -> !known.contains(id)).findFirst());
    }

    /** Asks for one id after the other, so that a batch of wrong ids costs the registry one read. */
    private CompletableFuture<Optional<SchemaKey>> firstUnknownRecord(String prefix, Set<SchemaKey> ids) {
        CompletableFuture<Optional<SchemaKey>> first = CompletableFuture.completedFuture(Optional.empty());
        for (SchemaKey id : ids) {
            first = first.thenCompose(earlier -> earlier.isPresent()
                    ? CompletableFuture.completedFuture(earlier)
                    : records.idsOf(new RecordSubject(prefix, id), Set.of(id))
                            .thenApply(known -> known.isEmpty() ? Optional.of(id) : Optional.empty()));
        }
        return first;
    }

    private static CompletableFuture<Optional<BatchDefect>> rejected(String message) {
        return CompletableFuture.completedFuture(invalid(message));
    }

    private static Optional<BatchDefect> invalid(String message) {
        return Optional.of(new BatchDefect(BatchDefect.Kind.BAD_RECORDS, message));
    }
}
