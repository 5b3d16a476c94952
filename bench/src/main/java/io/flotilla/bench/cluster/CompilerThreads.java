package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The JIT compiler threads of all JVMs that this process has started. Linux only. */
public final class CompilerThreads {
    /** About five times the CPU share of another thread. */
    private static final String WARM_UP_NICE = "-7";

    private CompilerThreads() {}

    /** Raises or resets their priority. Without the privilege to raise it, nothing changes. */
    public static void prioritize(boolean raised) throws IOException {
        List<String> command = new ArrayList<>(List.of("renice", "--priority", raised ? WARM_UP_NICE : "0", "--pid"));
        for (ProcessHandle child : ProcessHandle.current().children().toList()) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(
                    Path.of("/proc/" + child.pid() + "/task"), thread -> CpuTime.compilerSeconds(thread) > 0)) {
                threads.forEach(thread -> command.add(thread.getFileName().toString()));
            } catch (IOException | DirectoryIteratorException exited) {
                // The next round on its cluster reports that.
            }
        }
        new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start()
                .onExit()
                .join();
    }
}
