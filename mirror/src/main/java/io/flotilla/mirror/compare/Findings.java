package io.flotilla.mirror.compare;

import com.google.common.base.Ascii;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.MirrorFinding;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects what is not copied, up to a limit. A <i>blocking</i> finding keeps records or offsets from being copied. A
 * {@link Difference} blocks only a promotion, unless that accepts it. The rest are notes. Not thread-safe.
 */
public final class Findings {
    private static final int COUNT_MAX = 1_000;
    private static final int CHARS_MAX = 600;

    /** A summary travels twice in gRPC's trailers, which clients limit to 8 KiB. */
    private static final int SUMMARY_CHARS_MAX = 1_500;

    private static final int SUMMARIZED_MAX = 5;

    /** Null outside a promotion. */
    private final @Nullable Predicate<String> accepted;

    private final Set<MirrorFinding> blocking = new LinkedHashSet<>();
    private final Set<MirrorFinding> differences = new LinkedHashSet<>();
    private final Set<MirrorFinding> notes = new LinkedHashSet<>();
    private int dropped;
    private boolean incomplete;

    public Findings() {
        this.accepted = null;
    }

    /** For a promotion, which accepts these differences and is blocked by all others. */
    public Findings(Predicate<String> accepted) {
        this.accepted = accepted;
    }

    public void blocking(String resource, String problem, String remedy) {
        blocking("", resource, problem, remedy);
    }

    /** A blocking finding that a promotion can accept. */
    public void blocking(String difference, String resource, String problem, String remedy) {
        add(finding(difference, resource, problem, remedy).setBlocking(true).build());
    }

    public void failed(String resource, String problem) {
        failed("", resource, problem);
    }

    /** A request that the next pass retries. Accepting a difference does not accept a failure to compare. */
    public void failed(String difference, String resource, String problem) {
        incomplete = true;
        blocking(difference.isEmpty() ? "" : Difference.ERROR.of(difference), resource, problem, "the mirror retries");
    }

    public void difference(String difference, String resource, String problem, String remedy) {
        add(finding(difference, resource, problem, remedy).build());
    }

    public void note(String resource, String problem, String remedy) {
        difference("", resource, problem, remedy);
    }

    public void add(MirrorFinding found) {
        String difference = found.getDifference();
        MirrorFinding finding = accepted == null || difference.isEmpty()
                ? found
                : found.toBuilder().setBlocking(!accepts(difference)).build();
        Set<MirrorFinding> kind = finding.getBlocking() ? blocking : difference.isEmpty() ? notes : differences;
        if (kind.size() < COUNT_MAX) {
            kind.add(finding);
        } else if (!kind.contains(finding)) {
            dropped++;
        }
    }

    public void addAll(Findings other) {
        other.all().forEach(this::add);
        dropped += other.dropped;
        incomplete |= other.incomplete;
    }

    public boolean accepts(String difference) {
        return accepted != null && accepted.test(difference);
    }

    /** Runs a step of a check that the mirror itself does not depend on. */
    public void check(String resource, Runnable step) {
        try {
            step.run();
        } catch (FlotillaException e) {
            unchecked(resource, e);
        }
    }

    public void unchecked(String resource, FlotillaException cause) {
        note(
                resource,
                "not checked: " + cause.error().message(),
                "check it by hand; a full check needs DESCRIBE and DESCRIBE_CONFIGS on the source's cluster");
    }

    /** The blocking ones come first, and the notes last. */
    public List<MirrorFinding> list() {
        return all().limit(COUNT_MAX).toList();
    }

    private Stream<MirrorFinding> all() {
        return Stream.of(blocking, differences, notes).flatMap(Set::stream);
    }

    /** The findings that name a difference, whether or not they are blocking. */
    public List<MirrorFinding> differences() {
        return all().filter(finding -> !finding.getDifference().isEmpty()).toList();
    }

    public int omitted() {
        return dropped + Math.max(0, (int) all().count() - COUNT_MAX);
    }

    public int blockingCount() {
        return blocking.size();
    }

    public boolean isBlocked() {
        return !blocking.isEmpty();
    }

    /** Whether something could not be read or written, so that there may be further differences. */
    public boolean isIncomplete() {
        return incomplete;
    }

    /** The first blocking findings, on one line. */
    public String summary() {
        String first = blocking.stream()
                .limit(SUMMARIZED_MAX)
                .map(each -> each.getResource() + ": " + each.getProblem() + "; " + each.getRemedy()
                        + (accepted == null || each.getDifference().isEmpty()
                                ? ""
                                : " (or --accept " + each.getDifference() + ")"))
                .collect(Collectors.joining(" | "));
        int more = blocking.size() - SUMMARIZED_MAX;
        return Ascii.truncate(first, SUMMARY_CHARS_MAX, "...") + (more > 0 ? " | and at least " + more + " more" : "");
    }

    private static MirrorFinding.Builder finding(String difference, String resource, String problem, String remedy) {
        return MirrorFinding.newBuilder()
                .setDifference(Ascii.truncate(difference, CHARS_MAX, "..."))
                .setResource(Ascii.truncate(resource, CHARS_MAX, "..."))
                .setProblem(Ascii.truncate(problem, CHARS_MAX, "..."))
                .setRemedy(remedy);
    }
}
