package io.flotilla.model.security;

import java.util.Comparator;

/** Identifies one SCRAM credential. Construction throws IllegalArgumentException for an invalid name. */
public record ScramUser(String name, ScramMechanism mechanism) implements Comparable<ScramUser> {
    public ScramUser {
        Names.check("the user name", name, 1, Names.CHARS_MAX - Acl.USER.length());
    }

    @Override
    public int compareTo(ScramUser other) {
        return Comparator.comparing(ScramUser::name)
                .thenComparing(ScramUser::mechanism)
                .compare(this, other);
    }
}
