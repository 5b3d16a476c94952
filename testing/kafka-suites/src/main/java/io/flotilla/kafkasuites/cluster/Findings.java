package io.flotilla.kafkasuites.cluster;

import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;

/** What has happened during the running case, on any thread. A test may catch what the harness throws. */
public enum Findings {
    /** A failed assertion or a node's fault, after which the case went on. */
    DIFFERENCE,
    /** An assertion that failed only because of an error's text. */
    WORDING,
    /** The case needs something that no client can see, or that the harness cannot provide. */
    NOT_APPLICABLE,
    /** A key of the test's brokers that Flotilla does not have. */
    DROPPED_KEY;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Set<String> texts = new CopyOnWriteArraySet<>();

    /** Ends a case that is not applicable. It is an Error, so that Kafka's retry loops let it through. */
    public static final class NotApplicable extends Error {
        public NotApplicable(String need) {
            super(need);
            NOT_APPLICABLE.add(need);
        }
    }

    public void add(String text) {
        texts.add(text);
    }

    public Set<String> texts() {
        return texts;
    }

    public static void clear() {
        for (Findings kind : values()) {
            kind.texts.clear();
        }
    }
}
