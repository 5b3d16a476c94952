package io.flotilla.broker.coordinator.schema;

import io.flotilla.broker.coordinator.runtime.Coordinator;
import io.flotilla.broker.coordinator.runtime.CoordinatorResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.CoordinatorShard;
import io.flotilla.broker.coordinator.runtime.CoordinatorStateMachine;
import io.flotilla.broker.coordinator.schema.core.SchemaCore;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the schema registry's state while this broker leads its partition. Thread-safe; never blocks. */
public final class SchemaCoordinatorService implements Coordinator {
    private static final Logger LOG = LoggerFactory.getLogger(SchemaCoordinatorService.class);

    private final CoordinatorRuntime<StateMachine> runtime;
    private final Function<CallContext, Predicate<String>> visibleSubjects;

    /** @param visibleSubjects which subjects a caller may describe; may throw a FlotillaException */
    public SchemaCoordinatorService(
            CoordinatorRuntime.Ports ports,
            LongSupplier bytesMax,
            Function<CallContext, Predicate<String>> visibleSubjects) {
        this.visibleSubjects = visibleSubjects;
        this.runtime = new CoordinatorRuntime<>(
                ports,
                () -> new StateMachine(bytesMax, ports.locator()::image),
                change -> !change.before().mirrors().isEmpty()
                        || !change.after().mirrors().isEmpty());
    }

    @Override
    public CoordinatorRuntime<?> runtime() {
        return runtime;
    }

    /** Empty unless this broker has loaded the registry. */
    public CompletableFuture<List<SchemaCore.Usage>> usage() {
        return runtime.inspect(state -> List.of(state.core.usage()));
    }

    /** Fails with a FlotillaException. */
    public CompletableFuture<SchemaStoreResponse> handle(SchemaStoreRequest request) {
        var call = new Call(request);
        runtime.withPartition(0, call::submit, call::onFailure);
        return call.response;
    }

    private final class Call implements ResultCallback<SchemaStoreResponse> {
        final CompletableFuture<SchemaStoreResponse> response = new CompletableFuture<>();

        private final SchemaStoreRequest request;

        Call(SchemaStoreRequest request) {
            this.request = request;
        }

        void submit(CoordinatorShard<StateMachine> shard) {
            Optional<FlotillaError> full = shard.checkSpace(request.hasAdd() ? SpaceUse.KV_PUT : SpaceUse.KV_CHANGE);
            if (full.isPresent() && SchemaCore.isChange(request)) {
                onFailure(full.get());
            } else {
                shard.submit(state -> run(state.core, full.isEmpty()), this);
            }
        }

        private CoordinatorResult<SchemaStoreResponse> run(SchemaCore core, boolean hasSpace) {
            Set<String> named = new TreeSet<>(request.getSubjectsList());
            try {
                Predicate<String> visible = request.getPrincipal().isEmpty()
                        ? subject -> named.isEmpty() || named.contains(subject)
                        : visibleSubjects.apply(
                                new CallContext(request.getPrincipal(), "", request.getHost(), "", Long.MAX_VALUE, ""));
                SchemaStoreResponse result = core.handle(request, visible, hasSpace);
                return CoordinatorResult.of(core.takeRecords(), result);
            } catch (FlotillaException e) {
                return CoordinatorResult.rejected(e.error());
            }
        }

        @Override
        public void onResult(SchemaStoreResponse result) {
            response.complete(result);
        }

        @Override
        public void onFailure(FlotillaError error) {
            response.completeExceptionally(error.exception());
        }
    }

    private static final class StateMachine implements CoordinatorStateMachine {
        final SchemaCore core;

        private MetadataImage image = MetadataImage.EMPTY;

        /** @param latest follows all changes, whereas {@link #onMetadata} is called only while there are mirrors */
        StateMachine(LongSupplier bytesMax, Supplier<MetadataImage> latest) {
            this.core = new SchemaCore(
                    bytesMax,
                    subject -> MirrorRules.copiesSubject(image, subject.getMirror(), subject.getName()),
                    topic -> latest.get()
                            .topics()
                            .named(topic)
                            .filter(found -> !found.isReadOnly())
                            .isPresent());
        }

        @Override
        public void replay(long offset, CoordinatorRecord record) {
            core.replay(record);
        }

        @Override
        public CoordinatorResult<?> onLoaded(MetadataImage image) {
            onMetadata(image);
            core.dropVersionsWithoutSchema()
                    .forEach(subject -> LOG.warn(
                            "Subject '{}' has lost the versions whose schemas {} lacks; register them again",
                            subject,
                            InternalTopics.SCHEMAS));
            return CoordinatorResult.of(core.takeRecords(), image);
        }

        @Override
        public CoordinatorResult<?> onMetadata(MetadataImage image) {
            this.image = image;
            return CoordinatorResult.of(List.of(), image);
        }

        @Override
        public long nextDeadlineNanos() {
            return Long.MAX_VALUE;
        }

        @Override
        public CoordinatorResult<?> tick() {
            return CoordinatorResult.of(List.of(), this);
        }

        @Override
        public void onUnloaded(FlotillaError reason) {}

        @Override
        public int keyCount() {
            return core.usage().subjects();
        }
    }
}
