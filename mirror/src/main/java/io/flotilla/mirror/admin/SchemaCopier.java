package io.flotilla.mirror.admin;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.registry.SubjectCopy;
import io.flotilla.mirror.registry.TargetRegistry;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.mirror.source.SourceRegistry;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.SubjectNameStrategy;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

/**
 * Copies a source's schema registry in rounds, of which one runs at a time. A subject whose list of versions is
 * unchanged costs one request. The work blocks, on the scheduler's threads.
 */
final class SchemaCopier {
    private static final int ROUNDS_PER_FULL_SYNC = 30;
    private static final int PARALLEL_SUBJECTS = 4;
    private static final int UNAVAILABLE_SUBJECTS_MAX = 8;
    private static final String REGISTRY = "the source's registry";

    /** What both sides had when a subject was last compared, and how they differed. */
    private record Compared(List<Set<Integer>> listed, List<SchemaVersion> here, Findings findings) {}

    private record Outcome(String subject, Findings findings, boolean changed, boolean unavailable) {}

    private final AsyncTask task;
    private final TargetCluster local;
    private final SourceOpener sources;
    private final Map<String, Compared> compared = new ConcurrentSkipListMap<>();
    private Findings last = new Findings();
    private long rounds;

    SchemaCopier(AsyncTask task, TargetCluster local, SourceOpener sources) {
        this.task = task;
        this.local = local;
        this.sources = sources;
    }

    /** One periodic round. After a failure it keeps the known differences, for a forced promotion. */
    CompletableFuture<Findings> follow(Mirror mirror) {
        if (++rounds % ROUNDS_PER_FULL_SYNC == 0) {
            compared.clear(); // the lists show no new level, re-created subject or short-lived version
        }
        var findings = new Findings();
        return run(mirror, Pass.Mode.SYNC, subject -> true, findings).thenApply(complete -> {
            if (!complete) {
                last.differences().stream()
                        .filter(known -> !known.getDifference().startsWith(Difference.ERROR.toString()))
                        .forEach(findings::add);
            }
            last = findings;
            return findings;
        });
    }

    /** A promotion's round, which reads every version once. It reports nothing of the topics that stay mirrored. */
    CompletableFuture<?> compare(Pass pass) {
        Set<String> others = Sets.filter(
                local.topics(pass.mirror()).keySet(), name -> !pass.scope().matches(name));
        return pass.mirror().settings().sourceRegistry().isEmpty()
                ? AsyncTask.done()
                : run(
                        pass.mirror(),
                        pass.mode(),
                        name -> !others.contains(SubjectNameStrategy.topicOf(name, local.image())),
                        pass.findings());
    }

    /** Returns whether the round reached every subject. */
    private CompletableFuture<Boolean> run(
            Mirror mirror, Pass.Mode mode, Predicate<String> reported, Findings findings) {
        var target = new TargetRegistry(local.schemas().asMirror(mirror.mark()), task.blocking());
        return sources.useRegistry(task, mirror.settings(), source -> new Round(source, target, mirror, mode).run())
                .handle((found, failure) -> {
                    if (failure != null) {
                        findings.failed(
                                Difference.SCHEMAS.toString(),
                                REGISTRY,
                                StatusErrors.ofFailure(failure).message());
                        return false;
                    }
                    found.keySet().stream().filter(reported).map(found::get).forEach(findings::addAll);
                    return true;
                });
    }

    private final class Round {
        private final SourceRegistry source;
        private final TargetRegistry target;
        private final Mirror mirror;
        private final Pass.Mode mode;
        private final SortedMap<String, Findings> found = new TreeMap<>();
        private SortedMap<String, Subject> here = new TreeMap<>();
        private int unavailable;

        Round(SourceRegistry source, TargetRegistry target, Mirror mirror, Pass.Mode mode) {
            this.source = source;
            this.target = target;
            this.mirror = mirror;
            this.mode = mode;
        }

        /** Returns the findings by subject. */
        SortedMap<String, Findings> run() {
            SortedSet<String> pending = source.subjects();
            here = target.subjects();
            List<Subject> copies = here.values().stream().filter(this::owns).toList();
            if (pending.isEmpty()
                    && copies.stream().anyMatch(copy -> !Subjects.live(copy).isEmpty())) {
                throw SourceErrors.exception("it lists no subjects, so the " + copies.size()
                        + " copies here are kept; check its URL, its data and the rights of the mirror's user");
            }
            copies.forEach(copy -> pending.add(copy.getName()));
            compared.keySet().retainAll(pending);
            if (mode.applies()) {
                copyDefault();
            }
            // A version waits for those that it references, and a deletion for those that reference it.
            while (sweep(pending)) {
                pending.removeIf(name -> !found.containsKey(name));
                pending.forEach(compared::remove);
                here = target.subjects();
            }
            return found;
        }

        private boolean owns(Subject subject) {
            return subject.getMirror().equals(mirror.mark());
        }

        /** The default also applies to this cluster's own subjects, whose level must not change. */
        private void copyDefault() {
            Compatibility level = source.compatibility("");
            Compatibility own = target.describe("").getEffective().getCompatibility();
            if (level == own || level == Compatibility.COMPATIBILITY_UNSPECIFIED) {
                return;
            } else if (here.values().stream().allMatch(subject -> owns(subject) || subject.getVersionsCount() == 0)) {
                target.configure("", level);
                return;
            }
            found.computeIfAbsent("", name -> new Findings())
                    .difference(
                            Difference.SCHEMAS.of(""),
                            REGISTRY,
                            ("its default is " + level + ", but the subjects that are not copies have " + own)
                                    .replace("COMPATIBILITY_", ""),
                            "set the same default here");
        }

        /** Returns whether another sweep could copy more. */
        private boolean sweep(SortedSet<String> names) {
            boolean changed = false;
            for (List<String> some : Iterables.partition(names, PARALLEL_SUBJECTS)) {
                List<CompletableFuture<Outcome>> running = some.stream()
                        .map(name -> CompletableFuture.supplyAsync(
                                () -> copy(name), task.scheduler().threads()))
                        .toList();
                for (Outcome outcome :
                        running.stream().map(CompletableFuture::join).toList()) {
                    changed |= outcome.changed();
                    found.put(outcome.subject(), outcome.findings());
                    if (outcome.findings().list().isEmpty()) {
                        found.remove(outcome.subject());
                    } else if (outcome.unavailable() && ++unavailable >= UNAVAILABLE_SUBJECTS_MAX) {
                        throw SourceErrors.exception(
                                outcome.findings().list().get(0).getProblem());
                    }
                }
            }
            return changed && names.stream().anyMatch(found::containsKey);
        }

        private Outcome copy(String name) {
            var findings = new Findings();
            Subject subject =
                    here.getOrDefault(name, Subject.newBuilder().setName(name).build());
            var copy = new SubjectCopy(source, target, subject);
            if (!SubjectCopy.checkName(name, findings)) {
                return new Outcome(name, findings, false, false);
            }
            try {
                SortedSet<Integer> live = source.versions(name, /* includeDeleted= */ false);
                // Only the full list shows a version that was added and soft-deleted since the last comparison.
                List<Set<Integer>> listed =
                        List.of(live, mode.isPromotion() ? source.versions(name, /* includeDeleted= */ true) : live);
                Compared known = compared.get(name);
                if (known != null
                        && known.listed().equals(listed)
                        && known.here().equals(subject.getVersionsList())) {
                    return new Outcome(name, known.findings(), false, false);
                } else if (mode.applies()
                        && (owns(subject) || subject.getMirror().isEmpty())
                        && MirrorRules.copiesSubject(local.image(), mirror.mark(), name)) {
                    copy.copy(live, mode.isPromotion());
                } else {
                    copy.compare(live, mode.isPromotion());
                }
                if (!copy.findings().isIncomplete()) {
                    Subject after = copy.hasChanged() ? target.describe(name).getSubject() : subject;
                    compared.put(name, new Compared(listed, after.getVersionsList(), copy.findings()));
                }
                return new Outcome(name, copy.findings(), copy.hasChanged(), false);
            } catch (FlotillaException e) {
                findings.failed(
                        Difference.SCHEMAS.of(name),
                        "subject " + name,
                        e.error().message());
                return new Outcome(
                        name, findings, copy.hasChanged(), e.error().code().mayPass());
            }
        }
    }
}
