package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A bucket of SeaweedFS on loopback, with the credentials that scripts/bench.sh puts in the environment. Used by one
 * thread; closing it kills the server and deletes its data.
 */
public final class Bucket implements AutoCloseable {
    private static final Pattern KEY = Pattern.compile("<Key>(.*?)</Key>");

    private final Path folder;
    private final Process server;
    private final DelayingProxy proxy;

    public Bucket(Path weed, Path folder, Ports ports) throws IOException {
        Cluster.delete(folder);
        this.folder = Files.createDirectories(folder);
        List<String> command = new ArrayList<>(List.of(
                weed.toString(),
                "server",
                "-dir=" + folder,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=50",
                "-s3",
                "-s3.port.iceberg=0"));
        int port = ports.base();
        for (String part : List.of("s3", "master", "volume", "filer")) {
            command.add("-" + part + ".port=" + port++);
            command.add("-" + part + ".port.grpc=" + port++);
        }
        this.proxy = new DelayingProxy(ports.base());
        this.server = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("server.log").toFile())
                .start();
    }

    /** Waits until the server has started. */
    public void create() throws IOException {
        curl(List.of("--retry", "120", "--retry-delay", "1", "--retry-all-errors", "-X", "PUT", endpoint() + "/bench"));
    }

    public List<String> nodeProperties(String prefix) {
        return List.of(
                "remote.storage.uri=s3://bench/" + prefix,
                "remote.storage.endpoint=" + endpoint(),
                "remote.storage.region=us-east-1");
    }

    /** Delays every later GET request, of the nodes and of {@link #download}. */
    public void setDelay(Duration delay) {
        proxy.setDelay(delay);
    }

    /** Of the first 1,000 keys with the prefix, those that contain the text. */
    public List<String> keys(String prefix, String text) throws IOException {
        return KEY.matcher(curl(List.of(endpoint() + "/bench?list-type=2&prefix=" + prefix)))
                .results()
                .map(match -> match.group(1))
                .filter(key -> key.contains(text))
                .toList();
    }

    /** Downloads the objects in turn over one connection, and returns their total size. */
    public long download(List<String> keys) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--write-out", "%{size_download}\n"));
        keys.forEach(key -> arguments.addAll(List.of("--output", "/dev/null", endpoint() + "/bench/" + key)));
        return curl(arguments).lines().mapToLong(Long::parseLong).sum();
    }

    private String endpoint() {
        return "http://127.0.0.1:" + proxy.port();
    }

    private static String curl(List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "curl",
                "-fsS",
                "--fail-early",
                "--noproxy",
                "*",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                "--user",
                "dummykey:dummysecret",
                "--header",
                "x-amz-content-sha256: UNSIGNED-PAYLOAD"));
        command.addAll(arguments);
        Process curl = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (curl.onExit().join().exitValue() != 0) {
            throw new IOException("a request to SeaweedFS failed: " + output.strip());
        }
        return output;
    }

    @Override
    public void close() throws IOException {
        server.destroyForcibly().onExit().join();
        proxy.close();
        Cluster.delete(folder);
    }
}
