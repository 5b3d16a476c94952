package io.flotilla.sim.fault;

import io.flotilla.sim.rpc.LateCalls;

/**
 * For a while, delays or repeats half of the ShareService calls between brokers: loads, writes, requests for records
 * and acknowledgements. Sometimes a broker is then killed, so that its last writes arrive after its successor has
 * loaded the state.
 */
final class LateShareCalls implements Fault {
    private static final int[] DELAYS_MS_MAX = {100, 1_500, 9_000};

    @Override
    public String kind() {
        return "share-calls-late";
    }

    @Override
    public boolean inject(FaultContext context) {
        LateCalls calls = context.env().network().wire().lateCalls();
        int maxMs = DELAYS_MS_MAX[context.random().nextInt(DELAYS_MS_MAX.length)];
        calls.delay(LateCalls.Method.SHARE, () -> switch (context.random().nextInt(6)) {
            case 0 -> new LateCalls.Delay(context.between(maxMs / 2, maxMs), 0, 0);
            case 1 -> new LateCalls.Delay(0, context.between(maxMs / 2, maxMs), 0);
            case 2 -> new LateCalls.Delay(0, 0, context.between(5, maxMs / 4));
            default -> LateCalls.Delay.NONE;
        });
        context.healAfter(context.between(1_000, 4_000), () -> {
            calls.delay(LateCalls.Method.SHARE, () -> LateCalls.Delay.NONE);
            if (!context.isHealed() && context.random().nextInt(3) == 0 && new KilledProcess().inject(context)) {
                context.countInjected(new KilledProcess().kind());
            }
        });
        return true;
    }
}
