package io.flotilla.sim.fault;

import io.flotilla.sim.quorum.LogFaults;
import io.flotilla.sim.quorum.MetadataLog;

/** For a while, the metadata log lags, and rejects, loses or duplicates commands or leaves their outcome unknown. */
final class UnreliableMetadataLog implements Fault {
    @Override
    public String kind() {
        return "careless-log";
    }

    @Override
    public boolean inject(FaultContext context) {
        MetadataLog log = context.env().metadata().log();
        log.setFaults(LogFaults.drawn(context.random()));
        context.healAfter(context.between(1_000, 10_000), () -> log.setFaults(LogFaults.none()));
        return true;
    }
}
