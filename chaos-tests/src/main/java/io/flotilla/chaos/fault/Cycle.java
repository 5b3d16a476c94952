package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Injects the faults in turn, one per call, and starts again after the last. */
public record Cycle(List<Fault> faults) implements Fault {
    public Cycle(Fault... faults) {
        this(List.of(faults));
    }

    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        faults.get(nemesis.injections() % faults.size()).run(nemesis);
    }

    @Override
    public int minInjections() {
        return faults.size();
    }

    @Override
    public Set<Capability> requires() {
        return faults.stream().flatMap(fault -> fault.requires().stream()).collect(Collectors.toSet());
    }
}
