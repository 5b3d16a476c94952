package io.flotilla.gateway.schema;

import io.flotilla.broker.coordinator.schema.core.SchemaIds;
import io.flotilla.gateway.schema.SchemaChecker.Candidate;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.FoundSubject;
import io.flotilla.proto.internal.v1.ReadSubject;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaMetadata;
import io.flotilla.schema.protobuf.ProtobufSchema;
import java.util.concurrent.CompletableFuture;

/**
 * Serializers disagree on whether a map's entry type counts towards the indexes of the nested messages below it. This
 * class replaces such a schema by one that has its sender's indexes, and a text in which every parser finds them. Other
 * schemas stay as they are. Thread-safe; never blocks.
 */
final class MessageIndexes {
    private final RegistryCalls calls;
    private final SchemaResolver resolver;

    MessageIndexes(SchemaResolver resolver) {
        this.calls = resolver.calls;
        this.resolver = resolver;
    }

    CompletableFuture<Candidate> toRegister(
            Candidate given, ReadSubject subject, ConfluentClient client, CallContext call) {
        if (!(given.parsed() instanceof ProtobufSchema schema) || !schema.hasAmbiguousIndexes()) {
            return CompletableFuture.completedFuture(given);
        }
        return read(subject, given)
                .thenCompose(found -> found.hasMatch()
                        ? resolver.load(found.getMatch().getId(), call).thenApply(MessageIndexes::isKept)
                        : CompletableFuture.completedFuture(false))
                .thenCompose(kept -> kept
                        ? CompletableFuture.completedFuture(given)
                        : rewrite(given, schema, client.countsMapEntries(countsInConfluent(schema, client))));
    }

    /** A subject keeps a version that release 1.1.0 stored with an ambiguous text, since keys contain its id. */
    private static boolean isKept(ResolvedSchema stored) {
        var schema = (ProtobufSchema) stored.parsed();
        return schema.hidesMapEntries() || (!schema.hasPlaceholders() && SchemaIds.isDerived(stored.id()));
    }

    /** If the subject lacks what the client would register, also finds what Confluent's registry would. */
    CompletableFuture<Candidate> toLookUp(
            Candidate given, ReadSubject subject, ConfluentClient client, CallContext call) {
        if (!(given.parsed() instanceof ProtobufSchema schema) || !schema.hasAmbiguousIndexes()) {
            return CompletableFuture.completedFuture(given);
        }
        return toRegister(given, subject, client, call)
                .thenCompose(own -> read(subject, own)
                        .thenCompose(found -> found.hasMatch()
                                ? CompletableFuture.completedFuture(own)
                                : rewrite(given, schema, countsInConfluent(schema, client))));
    }

    /** An import keeps its source's indexes. A GUID that is derived from the schema shows a Flotilla source. */
    CompletableFuture<Candidate> toImport(Candidate given, SchemaMetadata metadata, SchemaImport imported) {
        StoredSchema.Builder original = given.stored().toBuilder();
        original.getSchemaBuilder().setMetadata(metadata);
        if (!(given.parsed() instanceof ProtobufSchema schema)
                || !schema.hidesMapEntries()
                || SchemaIds.guid(original.build()).equals(imported.getGuid())) {
            return CompletableFuture.completedFuture(given);
        }
        var get = GetSchemaRequest.newBuilder().setId(imported.getId());
        return calls.send(SchemaStoreRequest.newBuilder().setGet(get))
                .thenApply(found -> found.getGet()
                        .getSchema()
                        .getHash()
                        .equals(given.stored().getHash()))
                .exceptionallyCompose(failure -> StatusErrors.ofFailure(failure).code() == ErrorCode.SCHEMA_NOT_FOUND
                        ? CompletableFuture.completedFuture(false)
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(known -> known
                        ? CompletableFuture.completedFuture(given)
                        : rewrite(given, schema, /* countsMapEntries= */ false));
    }

    /** Confluent's registry counts the entries that a descriptor or a text declares, and normalizing drops them. */
    private static boolean countsInConfluent(ProtobufSchema schema, ConfluentClient client) {
        return !schema.hidesMapEntries() && !client.normalize();
    }

    private CompletableFuture<Candidate> rewrite(Candidate given, ProtobufSchema schema, boolean countsMapEntries) {
        return CompletableFuture.supplyAsync(
                () -> SchemaChecker.withText(given, () -> schema.unambiguousText(countsMapEntries)), calls.workers);
    }

    private CompletableFuture<FoundSubject> read(ReadSubject subject, Candidate candidate) {
        var read = subject.toBuilder().setHash(candidate.stored().getHash());
        return calls.send(SchemaStoreRequest.newBuilder().setRead(read)).thenApply(found -> found.getRead());
    }
}
