package io.flotilla.kafkasuites;

import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Lets one invocation of a parameterized case run. JUnit creates it. */
public final class OneInvocation implements ExecutionCondition {
    private static final AtomicBoolean TAKEN = new AtomicBoolean();
    private static volatile boolean skipsClassic;

    /** @param withoutClassic skips the invocations with the classic group protocol, which come first */
    static void reset(boolean withoutClassic) {
        TAKEN.set(false);
        skipsClassic = withoutClassic;
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (!context.getUniqueId().contains("invocation:")) {
            return ConditionEvaluationResult.enabled("");
        }
        boolean classic = context.getDisplayName().toLowerCase(Locale.ROOT).contains("groupprotocol=classic");
        return (skipsClassic && classic) || TAKEN.getAndSet(true)
                ? ConditionEvaluationResult.disabled("")
                : ConditionEvaluationResult.enabled("");
    }
}
