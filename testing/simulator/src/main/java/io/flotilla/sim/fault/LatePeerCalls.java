package io.flotilla.sim.fault;

import io.flotilla.sim.rpc.LateCalls;

/**
 * For a while, delays or repeats half of the calls of one method between brokers. Sometimes a broker is then killed, so
 * that its last calls arrive after its successor has taken over.
 */
record LatePeerCalls(String kind, LateCalls.Method method) implements Fault {
    private static final int[] DELAYS_MS_MAX = {100, 1_500, 9_000};

    @Override
    public boolean inject(FaultContext context) {
        LateCalls calls = context.env().network().wire().lateCalls();
        int maxMs = DELAYS_MS_MAX[context.random().nextInt(DELAYS_MS_MAX.length)];
        calls.delay(method, () -> switch (context.random().nextInt(6)) {
            case 0 -> new LateCalls.Delay(context.between(maxMs / 2, maxMs), 0, 0);
            case 1 -> new LateCalls.Delay(0, context.between(maxMs / 2, maxMs), 0);
            case 2 -> new LateCalls.Delay(0, 0, context.between(5, maxMs / 4));
            default -> LateCalls.Delay.NONE;
        });
        context.healAfter(context.between(1_000, 4_000), () -> {
            calls.delay(method, () -> LateCalls.Delay.NONE);
            if (!context.isHealed() && context.random().nextInt(3) == 0 && new KilledProcess().inject(context)) {
                context.countInjected(new KilledProcess().kind());
            }
        });
        return true;
    }
}
