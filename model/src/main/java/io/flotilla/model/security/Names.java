package io.flotilla.model.security;

/** Checks the names that are stored in the metadata. */
final class Names {
    static final int CHARS_MAX = 255;

    private Names() {}

    static void check(String field, String name, int charsMin, int charsMax) {
        if (name.length() < charsMin || name.length() > charsMax) {
            throw new IllegalArgumentException(
                    field + " has " + name.length() + " characters; use " + charsMin + " to " + charsMax);
        }
        if (name.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(field + " contains a control character; remove it");
        }
    }
}
