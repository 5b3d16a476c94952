package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
        String jcmd = Path.of(Home.java()).resolveSibling("jcmd").toString();
        Process process = new ProcessBuilder(
                        jcmd, Long.toString(pid), "JVMTI.agent_load", "\"" + library + "\"", "\"" + command + "\"")
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (!output.contains("return code: 0")) {
            throw new IOException("async-profiler command '" + command + "' failed: " + output.strip());
        }
    }
}
