package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** CPU seconds used by JVMs, and the part of them spent in JIT compiler threads. Linux only. */
public record CpuTime(double total, double compiler) {
    private static final double TICKS_PER_SECOND = 100;
    // Field indexes in /proc/PID/stat, counted from the field after the name.
    private static final int UTIME = 11;
    private static final int STIME = 12;

    /** Sums the CPU time of running processes. */
    public static CpuTime of(List<Long> pids) throws IOException {
        double total = 0;
        double compiler = 0;
        for (long pid : pids) {
            Path process = Path.of("/proc", Long.toString(pid));
            total += parse(Files.readString(process.resolve("stat"))).total();
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
                for (Path thread : threads) {
                    compiler += compilerSeconds(thread);
                }
            }
        }
        return new CpuTime(total, compiler);
    }

    /** The CPU seconds of all processes, kernel threads and interrupts since boot. */
    public static double machineSeconds() throws IOException {
        return parseMachine(Files.readAllLines(Path.of("/proc/stat")).get(0));
    }

    /** Adds user, nice, system, irq and softirq time, but not idle, iowait and steal time. */
    static double parseMachine(String line) {
        String[] fields = line.split(" +", -1);
        return IntStream.of(1, 2, 3, 6, 7)
                        .mapToLong(field -> Long.parseLong(fields[field]))
                        .sum()
                / TICKS_PER_SECOND;
    }

    static double compilerSeconds(Path thread) {
        try {
            return parse(Files.readString(thread.resolve("stat"))).compiler();
        } catch (IOException e) {
            return 0; // The thread has exited. Compiler threads never do; see Home.jvm.
        }
    }

    static CpuTime parse(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        double seconds = (Long.parseLong(fields[UTIME]) + Long.parseLong(fields[STIME])) / TICKS_PER_SECOND;
        return new CpuTime(seconds, stat.contains(" CompilerThre") ? seconds : 0);
    }

    public CpuTime minus(CpuTime earlier) {
        return new CpuTime(total - earlier.total, compiler - earlier.compiler);
    }

    public double withoutCompiler() {
        return total - compiler;
    }
}
