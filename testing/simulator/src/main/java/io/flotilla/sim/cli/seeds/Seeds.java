package io.flotilla.sim.cli.seeds;

import io.flotilla.sim.run.Family;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * Hands out the seeds of a run: previously failing seeds, then consecutive ones until enough were non-vacuous and each
 * required count was raised, or until the limit is reached. A seed is vacuous if too little happened in it for a pass
 * to be meaningful. The consecutive seeds wrap around within the family of the first. Thread-safe.
 */
final class Seeds {
    /** At most {@code TIMES_MAX * wanted + SPARE} consecutive seeds are handed out. */
    private static final int TIMES_MAX = 2;

    /** By chance alone, more than half of a few seeds are often vacuous. */
    private static final int SPARE = 10;

    private final List<Long> known;
    private final Iterator<Long> knownLeft;
    private final LongPredicate selected;
    private final Family family;
    private final long wanted;
    private final Set<String> missingCounts;
    private long next;
    private long drawn;
    private long nonVacuous;

    /**
     * @param known previously failing seeds, which count towards {@code wanted} if this run could have drawn them
     * @param first the first of the consecutive seeds
     * @param wanted the required number of non-vacuous seeds
     */
    Seeds(List<Long> known, long first, long wanted) {
        this(known, first, wanted, seed -> true, Set.of());
    }

    /**
     * @param selected the consecutive seeds that fail this test are skipped
     * @param requiredCounts the counts that must be positive in some seed
     */
    Seeds(List<Long> known, long first, long wanted, LongPredicate selected, Set<String> requiredCounts) {
        this.missingCounts = new TreeSet<>(requiredCounts);
        this.known = List.copyOf(known);
        this.knownLeft = this.known.iterator();
        this.family = Family.of(first);
        this.next = first;
        this.selected = selected;
        this.wanted = wanted;
    }

    /** The next seed; empty when the run is complete. */
    synchronized OptionalLong next() {
        if (knownLeft.hasNext()) {
            return OptionalLong.of(knownLeft.next());
        }
        while (drawn < wanted || ((!enough() || !missingCounts.isEmpty()) && drawn < TIMES_MAX * wanted + SPARE)) {
            long seed = family.seed(next++);
            if (!selected.test(seed)) {
                continue;
            }
            drawn++;
            if (!known.contains(seed)) {
                return OptionalLong.of(seed);
            }
        }
        return OptionalLong.empty();
    }

    synchronized void ran(long seed, boolean isNonVacuous) {
        nonVacuous += isNonVacuous && Family.of(seed) == family && selected.test(seed) ? 1 : 0;
    }

    synchronized void counted(Map<String, Long> counts) {
        missingCounts.removeIf(name -> counts.getOrDefault(name, 0L) > 0);
    }

    /** The required counts that no seed has raised. */
    synchronized List<String> missingCounts() {
        return List.copyOf(missingCounts);
    }

    /** Whether enough seeds were non-vacuous. */
    synchronized boolean enough() {
        return nonVacuous >= wanted;
    }

    long wanted() {
        return wanted;
    }
}
