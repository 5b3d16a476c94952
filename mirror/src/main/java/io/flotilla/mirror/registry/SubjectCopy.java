package io.flotilla.mirror.registry;

import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.source.SourceRegistry;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaMetadata;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;

/** Compares one subject with the source's, and makes it the same if it may. Blocks. Used once, by one thread. */
public final class SubjectCopy {
    private static final String BY_HAND = "register or import it here after the promotion, if records use it";

    private final SourceRegistry source;
    private final TargetRegistry target;
    private final Subject here;
    private final String name;
    private final NavigableMap<Integer, SchemaVersion> versions = new TreeMap<>();
    private final Findings findings = new Findings();
    private boolean changed;

    /** @param here has no versions if this cluster lacks the subject */
    public SubjectCopy(SourceRegistry source, TargetRegistry target, Subject here) {
        this.source = source;
        this.target = target;
        this.here = here;
        this.name = here.getName();
        here.getVersionsList().forEach(version -> versions.put(version.getVersion(), version));
    }

    /** Returns whether this cluster can have a subject of this name, and reports it if not. */
    public static boolean checkName(String name, Findings findings) {
        try {
            Subjects.checkName(name);
            return true;
        } catch (FlotillaException e) {
            findings.blocking(
                    Difference.SCHEMAS.of(name), "subject " + name, e.error().message(), BY_HAND);
            return false;
        }
    }

    public Findings findings() {
        return findings;
    }

    public boolean hasChanged() {
        return changed;
    }

    /** For a subject that the mirror may not change: reports only what this cluster lacks. */
    public void compare(SortedSet<Integer> live, boolean readAll) {
        for (int number : source.versions(name, /* includeDeleted= */ true)) {
            if (!versions.containsKey(number) ? readAll || live.contains(number) : readAll && !isSame(number)) {
                findings.difference(
                        Difference.SCHEMAS.of(name),
                        "subject " + name,
                        "the source's version " + number + " is not here, and the mirror may not change this subject",
                        "if records use it, import it with its id");
            }
        }
    }

    /**
     * @param live the source's versions that are not soft-deleted, read earlier
     * @param readAll whether to read the versions that both have, although the latest of them is the same
     */
    public void copy(SortedSet<Integer> live, boolean readAll) {
        SortedSet<Integer> all = source.versions(name, /* includeDeleted= */ true);
        // Otherwise, a version that was added between the two lists would pass for a deleted one.
        Set<Integer> current = all.equals(live) ? live : source.versions(name, /* includeDeleted= */ false);
        Compatibility level = source.compatibility(name);
        Compatibility levelHere = here.getSettings().getCompatibility();
        boolean foreign = here.getMirror().isEmpty();
        if (foreign && !mayAdopt(all, current, level)) {
            report(
                    "it exists here with other versions or another compatibility level",
                    "delete it here permanently, unless records here use it; the mirror then copies it");
            return;
        }
        boolean unchanged = foreign;
        for (SchemaVersion version : versions.descendingMap().values()) {
            int number = version.getVersion();
            if (!all.contains(number)) {
                attempt(number, () -> softDelete(version));
            } else if (!unchanged && !isSame(number)) {
                report(
                        "version " + number + " has schema " + version.getId()
                                + " here, and the source has replaced it",
                        "unless records use it, delete that version here permanently; the mirror then copies it");
                attempt(number, () -> softDelete(version));
            } else {
                unchanged |= !readAll;
                if (!current.contains(number)) {
                    attempt(number, () -> softDelete(version));
                } else if (version.getDeleted()) {
                    attempt(number, () -> put(number, /* deleted= */ false));
                }
            }
        }
        all.stream()
                .filter(number -> !versions.containsKey(number))
                .forEach(number -> attempt(number, () -> put(number, !current.contains(number))));
        // This also marks a subject that was here already.
        if (level != levelHere || (foreign && !versions.isEmpty())) {
            target.configure(name, level);
            changed = true;
        }
    }

    /** A subject that a client has written here must lose nothing. */
    private boolean mayAdopt(Set<Integer> all, Set<Integer> live, Compatibility level) {
        Compatibility own = here.getSettings().getCompatibility();
        return (own == Compatibility.COMPATIBILITY_UNSPECIFIED || own == level)
                && versions.values().stream()
                        .allMatch(version -> all.contains(version.getVersion())
                                && version.getDeleted() != live.contains(version.getVersion())
                                && isSame(version.getVersion()));
    }

    private boolean isSame(int number) {
        SourceRegistry.Version original = source.version(name, number);
        Optional<Schema> copy = target.copyOf(original.version());
        SchemaMetadata metadata = original.version().getSchema().getMetadata();
        if (original.hasTags()
                || copy.filter(schema -> !schema.getMetadata().equals(metadata)).isPresent()) {
            findings.note("subject " + name, "some of the metadata of its versions is not copied", "keep it elsewhere");
        }
        return copy.isPresent();
    }

    private void softDelete(SchemaVersion version) {
        if (!version.getDeleted()) {
            target.softDelete(name, version.getVersion());
            changed = true;
        }
    }

    private void put(int number, boolean deleted) {
        SourceRegistry.Version original = source.version(name, number);
        if (original.hasRules()) {
            report("version " + number + " has a rule set, which is not supported", BY_HAND);
            return;
        }
        // A version of the same name and number may have another schema here.
        for (SchemaReference used : original.version().getSchema().getReferencesList()) {
            if (target.copyOf(
                            source.version(used.getSubject(), used.getVersion()).version())
                    .isEmpty()) {
                report(
                        "version " + number + " references version " + used.getVersion() + " of subject "
                                + used.getSubject() + ", which is not copied",
                        "see the finding for that subject");
                return;
            }
        }
        target.put(original.version(), deleted);
        changed = true;
    }

    /** Goes on to the other versions, unless a registry is unavailable. */
    private void attempt(int number, Runnable step) {
        try {
            step.run();
        } catch (FlotillaException e) {
            if (e.error().code().mayPass()) {
                throw e;
            }
            String problem = "version " + number + ": " + e.error().message();
            if (e.error().code() == ErrorCode.INVALID_CONFIG) {
                findings.failed(Difference.SCHEMAS.of(name), "subject " + name, problem);
            } else {
                report(problem, "the mirror retries each minute; records with this version's id may be misread here");
            }
        }
    }

    private void report(String problem, String remedy) {
        findings.blocking(Difference.SCHEMAS.of(name), "subject " + name, problem, remedy);
    }
}
