package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** Picks a random fault and target for each injection, determined by the run's seed. */
public record RandomMix() implements Fault {
    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        SplittableRandom random = nemesis.random();
        Target target =
                draw(random, List.of(Target.PARTITION_LEADER, Target.ACTIVE_CONTROLLER, Target.GROUP_COORDINATOR));
        List<Fault> faults = List.of(
                new Kill(target),
                new Pause(target),
                new NetworkPartition(target, draw(random, List.of(NetworkPartition.Shape.values()))),
                new HungDisk(target),
                new FullDisk(target, 0),
                new Reassignment(target),
                new Corruption(),
                new PowerLoss());
        draw(random, faults).run(nemesis);
    }

    private static <T> T draw(SplittableRandom random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Override
    public Set<Capability> requires() {
        return Set.of(Capability.FIREWALL, Capability.LOOP_DISKS);
    }
}
