package io.flotilla.chaos.fault;

import io.flotilla.chaos.history.Mop;
import java.io.IOException;

/** Only lets the load run. Its periods are recorded like faults, so the checker requires progress in each. */
public record NoFault() implements Fault {
    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Mop.Fault none = new Mop.Fault("none", nemesis.cluster().nodeIds(), "undisturbed", false);
        nemesis.inject(none, () -> {}, () -> nemesis.pause(8_000, 10_000), () -> {});
    }
}
