package io.flotilla.kafkasuites;

/** How the manual counts a case. */
enum Verdict {
    PASSED,
    DIFFERS,
    MISSING,
    NOT_APPLICABLE,
    /** It has failed without a listed reason. */
    FAILED
}
