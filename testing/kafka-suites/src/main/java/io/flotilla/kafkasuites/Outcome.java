package io.flotilla.kafkasuites;

/** What a run of one case has shown. Its text form is one line. */
record Outcome(Kind kind, String name, long millis, String detail) {
    enum Kind {
        PASSED,
        /** It passed, except that errors have other texts. */
        WORDING,
        /** The harness has ended it. */
        NOT_APPLICABLE,
        FAILED
    }

    static Outcome parse(String line) {
        String[] cells = line.split("\t", 4);
        return new Outcome(Kind.valueOf(cells[0]), cells[1], Long.parseLong(cells[2]), cells[3]);
    }

    boolean passed() {
        return kind == Kind.PASSED || kind == Kind.WORDING;
    }

    @Override
    public String toString() {
        return kind + "\t" + name + "\t" + millis + "\t" + detail.replaceAll("\\s+", " ");
    }
}
