package io.flotilla.kafkasuites;

/** How the manual counts a case. */
enum Verdict {
    PASSED,
    DIFFERS,
    MISSING,
    /** It needs Streams' own group protocol or client metrics, which Flotilla refuses. */
    LEFT_OUT,
    NOT_APPLICABLE,
    /** It has failed without a listed reason. */
    FAILED
}
