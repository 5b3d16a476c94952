package io.flotilla.sim.fault;

import io.flotilla.sim.rpc.LateCalls;
import java.util.List;

/**
 * For a while, delays half of the calls of one kind between a transaction coordinator and other brokers. The longest
 * delays exceed the sender's deadline, so the request arrives after its retry and after later transactions. The other
 * half of the markers arrive repeatedly.
 */
final class LateTransactionCalls implements Fault {
    private static final List<LateCalls.Method> METHODS = List.of(
            LateCalls.Method.ENLIST,
            LateCalls.Method.ENLIST,
            LateCalls.Method.WRITE_MARKERS,
            LateCalls.Method.WRITE_MARKERS,
            LateCalls.Method.RESOLVE,
            LateCalls.Method.FORWARD);
    private static final int[] DELAYS_MS_MAX = {100, 1_000, 9_000};

    @Override
    public String kind() {
        return "transaction-calls-late";
    }

    @Override
    public boolean inject(FaultContext context) {
        LateCalls calls = context.env().network().wire().lateCalls();
        LateCalls.Method method = context.anyOf(METHODS).orElseThrow();
        int maxMs = DELAYS_MS_MAX[context.random().nextInt(DELAYS_MS_MAX.length)];
        boolean repeats = method == LateCalls.Method.WRITE_MARKERS;
        calls.delay(method, () -> switch (context.random().nextInt(4)) {
            case 0 -> new LateCalls.Delay(context.between(maxMs / 2, maxMs), 0, 0);
            case 1 -> new LateCalls.Delay(0, context.between(maxMs / 2, maxMs), 0);
            default -> new LateCalls.Delay(0, 0, repeats ? context.between(5, 300) : 0);
        });
        context.healAfter(context.between(2_000, 8_000), () -> calls.delay(method, () -> LateCalls.Delay.NONE));
        return true;
    }
}
