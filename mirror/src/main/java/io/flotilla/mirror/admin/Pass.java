package io.flotilla.mirror.admin;

import com.google.common.collect.Maps;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.GroupComparison;
import io.flotilla.mirror.compare.LogComparison;
import io.flotilla.mirror.compare.NamePatterns;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.source.SourceAdmin;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.wire.StatusErrors;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * One comparison of a mirror's source with this cluster. It reads both in batches, to bound its memory.
 *
 * @param scope the topics to compare, of those that the mirror selects
 */
public record Pass(
        AsyncTask task,
        TargetCluster local,
        SourceAdmin source,
        Mirror mirror,
        NamePatterns scope,
        Mode mode,
        Findings findings) {
    public enum Mode {
        /** Only compares. */
        CHECK,
        /** Applies what the comparison decides, but deletes no offsets. */
        SYNC,
        /** Also deletes the copied offsets that the source no longer has. */
        FULL_SYNC,
        /** Also requires that the source's clients have stopped, and includes the promoted topics. */
        PROMOTE,
        /** Compares again after a promotion, and changes nothing. */
        VERIFY;

        boolean applies() {
            return this != CHECK && this != VERIFY;
        }

        boolean isPromotion() {
            return this == PROMOTE || this == VERIFY;
        }
    }

    /** Covers topics, ACLs and groups. A promotion also compares the logs between these steps. */
    public CompletableFuture<Void> run(TopicCopier topics) {
        return requireSource()
                .thenCompose(done -> topics.copy(this))
                .thenCompose(originals -> AclCopier.copy(this)
                        .thenCompose(done -> local.progress(task, mirror, true))
                        .thenCompose(progress -> {
                            Maps.filterKeys(progress.topics(), originals::containsKey)
                                    .values()
                                    .forEach(new LogComparison(progress, findings)::checkCopy);
                            return new OffsetCopier(this, new GroupComparison(progress, originals.keySet(), Map.of()))
                                    .copy();
                        }));
    }

    CompletableFuture<Void> requireSource() {
        return source.cluster().thenAccept(cluster -> {
            cluster.requireSourceOf(mirror, mirror.settings().sourceBootstrapServers());
            if (mode.isPromotion()) {
                Selection.of(mirror.settings()).checkListsAllGroups(cluster, findings);
            }
        });
    }

    /** Reports the failure of a step that must not hold up the other resources. */
    public CompletableFuture<Void> attempt(String difference, String resource, CompletableFuture<?> step) {
        return step.handle((result, failure) -> {
            if (failure != null) {
                findings.failed(
                        difference, resource, StatusErrors.ofFailure(failure).message());
            }
            return null;
        });
    }
}
