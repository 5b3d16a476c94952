package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.file.Path;

/** Attaches async-profiler to running JVMs. */
public record Profiler(Path library) {
    /** Samples with itimer, which needs no access to perf events. */
    public void start(long pid) throws IOException {
        execute(pid, "start,event=itimer");
    }

    public void stop(long pid, Path flameGraph) throws IOException {
        execute(pid, "stop,file=" + flameGraph.toAbsolutePath());
    }

    private void execute(long pid, String command) throws IOException {
        String output = Home.jcmd(pid, "JVMTI.agent_load", "\"" + library + "\"", "\"" + command + "\"");
        if (!output.contains("return code: 0")) {
            throw new IOException("async-profiler command '" + command + "' failed: " + output.strip());
        }
    }
}
