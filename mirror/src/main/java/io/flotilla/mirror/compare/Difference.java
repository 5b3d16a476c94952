package io.flotilla.mirror.compare;

import com.google.common.base.Ascii;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The ways in which an application can see something else here than in the source. Users type their names. */
public enum Difference {
    /** A name or pattern of the mirror's settings matches nothing. */
    SELECTION,
    /** A selected topic, or some of its partitions, has no copy. */
    TOPIC,
    /** The source no longer continues a topic's copy. */
    STOPPED,
    CONFIG,
    RECORDS,
    TRANSACTION,
    TOMBSTONES,
    RETENTION,
    /** The source may hide groups from the mirror. */
    GROUPS,
    /** A group still runs in the source. */
    MEMBERS,
    OFFSETS,
    PROTOCOL,
    JOBS,
    ACLS,
    /** A subject of the source's schema registry, or the registry's default compatibility level. */
    SCHEMAS,
    /** A failure kept the mirror from ruling out another difference, whose name follows. */
    ERROR;

    private static final int ACCEPTED_MAX = 10_000;
    private static final List<String> KINDS =
            Stream.of(values()).map(Difference::toString).toList();

    /** A group's id may contain commas too. */
    private static final String SEPARATOR = ",\\s*(?=(" + String.join("|", KINDS) + ")(:|,|$))";

    /** The name of this difference for one topic or group. */
    public String of(String resource) {
        return this + ":" + resource;
    }

    /** Reads the values of --accept, each a list of KIND or KIND:NAME. Throws a FlotillaException if one is invalid. */
    public static Predicate<String> accepted(List<String> values) {
        Set<String> accepted = new TreeSet<>();
        values.forEach(value -> accepted.addAll(List.of(value.split(SEPARATOR, -1))));
        if (accepted.size() > ACCEPTED_MAX) {
            throw invalid("--accept names " + accepted.size() + " differences, and at most " + ACCEPTED_MAX
                    + " are allowed; a kind without a name accepts all of that kind");
        }
        for (String name : accepted) {
            if (!KINDS.contains(kind(name))) {
                throw invalid("cannot accept '" + Ascii.truncate(name, 300, "...")
                        + "': give KIND or KIND:NAME, where KIND is one of " + String.join(", ", KINDS));
            }
        }
        return name -> accepted.contains(name) || accepted.contains(kind(name));
    }

    private static String kind(String name) {
        return name.split(":", 2)[0];
    }

    private static FlotillaException invalid(String message) {
        return FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, message).exception();
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
