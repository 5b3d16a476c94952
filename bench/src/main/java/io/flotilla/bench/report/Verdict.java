package io.flotilla.bench.report;

/** What a {@link Comparison} shows about Flotilla, with its name in the language of each README. */
enum Verdict {
    WIN("win", "领先"),
    LOSS("loss", "落后"),
    /** The medians are close. */
    TIE("tie", "持平"),
    /** The rounds or the runs vary too much to say whether either system is ahead. */
    INCONCLUSIVE("inconclusive", "无定论"),
    NONE("not measured", "尚未测量");

    private final String english;
    private final String chinese;

    Verdict(String english, String chinese) {
        this.english = english;
        this.chinese = chinese;
    }

    boolean isDecisive() {
        return this == WIN || this == LOSS;
    }

    String label(boolean inChinese) {
        return inChinese ? chinese : english;
    }
}
