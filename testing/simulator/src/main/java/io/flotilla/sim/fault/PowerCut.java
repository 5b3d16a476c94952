package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;

/** One, two or all machines lose power at once. */
final class PowerCut implements Fault {
    @Override
    public String kind() {
        return "power-cut";
    }

    @Override
    public boolean inject(FaultContext context) {
        int count = context.random().nextInt(3) == 0
                ? context.nodes().size()
                : 1 + context.random().nextInt(2);
        for (int i = 0; i < count; i++) {
            Node node = count == context.nodes().size() ? context.nodes().get(i) : context.victim();
            if (node.running()) {
                node.powerOff();
                context.healAfter(context.between(50, 8_000), () -> {
                    node.powerOn();
                    node.start();
                });
            }
        }
        return true;
    }
}
