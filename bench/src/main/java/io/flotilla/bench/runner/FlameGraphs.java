package io.flotilla.bench.runner;

import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.Profiler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that profiles the JVMs of each round. */
public final class FlameGraphs {
    @Option(names = "--flame-graph", paramLabel = "DIR", description = "write a CPU flame graph per JVM and round")
    private @Nullable Path directory;

    @Option(names = "--profiler", hidden = true)
    private Path library = Path.of("");

    /** The measured part of a round. */
    @FunctionalInterface
    public interface Sampler {
        Figure sample(Driver driver) throws IOException;
    }

    /** Runs the sampler, and with --flame-graph profiles the nodes and the load generator meanwhile. */
    public Figure record(String name, List<Long> nodes, Driver driver, Sampler sampler) throws IOException {
        if (directory == null) {
            return sampler.sample(driver);
        }
        Files.createDirectories(directory);
        Profiler profiler = new Profiler(library);
        List<Long> pids = Stream.concat(Stream.of(driver.pid()), nodes.stream()).toList();
        for (long pid : pids) {
            profiler.start(pid);
        }
        Figure figure = sampler.sample(driver);
        for (int i = 0; i < pids.size(); i++) {
            profiler.stop(pids.get(i), directory.resolve(name + (i == 0 ? "-client" : "-node-" + i) + ".html"));
        }
        return figure;
    }
}
