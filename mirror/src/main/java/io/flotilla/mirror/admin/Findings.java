package io.flotilla.mirror.admin;

import com.google.common.base.Ascii;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.MirrorFinding;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects what cannot be copied, up to a limit. One thread. */
public final class Findings {
    private static final int COUNT_MAX = 1_000;
    private static final int CHARS_MAX = 600;

    /** A summary travels twice in gRPC's trailers, which clients limit to 8 KiB. */
    private static final int SUMMARY_CHARS_MAX = 1_500;

    private static final int SUMMARIZED_MAX = 5;

    private final List<MirrorFinding> blocking = new ArrayList<>();
    private final List<MirrorFinding> notes = new ArrayList<>();
    private int count;

    /** Something that keeps records or offsets from being copied. */
    public void blocking(String resource, String problem, String remedy) {
        add(finding(resource, problem, remedy).setBlocking(true).build());
    }

    public void note(String resource, String problem, String remedy) {
        add(finding(resource, problem, remedy).build());
    }

    void add(MirrorFinding finding) {
        count++;
        List<MirrorFinding> kind = finding.getBlocking() ? blocking : notes;
        if (kind.size() < COUNT_MAX) {
            kind.add(finding);
        }
    }

    /** Runs a step whose failure must not hold up the other resources. */
    void attempt(String resource, Runnable step) {
        try {
            step.run();
        } catch (FlotillaException e) {
            blocking(resource, e.error().message(), "the mirror retries");
        }
    }

    /** Runs a step of a check that the mirror itself does not depend on. */
    void check(String resource, Runnable step) {
        try {
            step.run();
        } catch (FlotillaException e) {
            unchecked(resource, e);
        }
    }

    void unchecked(String resource, FlotillaException cause) {
        note(
                resource,
                "not checked: " + cause.error().message(),
                "check it by hand; a full check needs DESCRIBE and DESCRIBE_CONFIGS on the source's cluster");
    }

    /** The blocking ones come first. */
    public List<MirrorFinding> list() {
        return Stream.concat(blocking.stream(), notes.stream()).limit(COUNT_MAX).toList();
    }

    public int omitted() {
        return Math.max(0, count - COUNT_MAX);
    }

    int blockingCount() {
        return blocking.size();
    }

    boolean isBlocked() {
        return !blocking.isEmpty();
    }

    /** The first blocking findings, on one line. */
    String summary() {
        String first = blocking.stream()
                .limit(SUMMARIZED_MAX)
                .map(each -> each.getResource() + ": " + each.getProblem() + "; " + each.getRemedy())
                .collect(Collectors.joining(" | "));
        int more = blocking.size() - SUMMARIZED_MAX;
        return Ascii.truncate(first, SUMMARY_CHARS_MAX, "...") + (more > 0 ? " | and at least " + more + " more" : "");
    }

    private static MirrorFinding.Builder finding(String resource, String problem, String remedy) {
        return MirrorFinding.newBuilder()
                .setResource(Ascii.truncate(resource, CHARS_MAX, "..."))
                .setProblem(Ascii.truncate(problem, CHARS_MAX, "..."))
                .setRemedy(remedy);
    }
}
