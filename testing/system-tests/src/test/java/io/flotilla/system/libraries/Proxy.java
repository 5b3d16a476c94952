package io.flotilla.system.libraries;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Debian's HAProxy or nginx on loopback. The test that starts it closes it. */
final class Proxy implements AutoCloseable {
    private static final Path PACKAGES = Repository.ROOT.resolve("target/proxies");

    /** Debian's nginx.conf, without its paths. */
    private static final String NGINX_MAIN = """
            daemon off;
            master_process off;
            pid nginx.pid;
            error_log stderr info;
            events { worker_connections 4096; }
            http {
                access_log off;
                client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
            SITE}
            """;

    enum Kind {
        HAPROXY("haproxy.cfg"),
        NGINX("nginx.conf");

        private final String file;

        Kind(String file) {
            this.file = file;
        }

        /**
         * The file of examples/proxies, for these brokers.
         *
         * @param secrets the folder of a secure cluster; empty removes TLS, as the manual says
         */
        String example(List<Broker> brokers, Optional<Path> secrets) throws IOException {
            String config = Files.readString(Repository.ROOT.resolve("examples/proxies/" + file))
                    .replaceFirst("(bind :|listen )9092", this == NGINX ? "listen ADDRESS" : "bind ADDRESS")
                    .replace("flotilla.example.com", "localhost");
            for (int id = 1; id <= brokers.size(); id++) {
                Broker broker = brokers.get(id - 1);
                config = config.replaceFirst(
                        "broker" + id + ".example.com:9092( port 9095)?",
                        broker.client()
                                + (this == NGINX ? "" : " port " + broker.http().replaceFirst(".*:", "")));
            }
            config = config.replaceAll("(?m)^.*example.com.*\n", "");
            return secrets.isPresent()
                    ? config.replace("/etc/flotilla/proxy.pem", secrets.get() + "/../node-1/node.pem")
                            .replace("/etc/flotilla", secrets.get().toString())
                    : config.replace(" ssl http2", " http2")
                            .replace("grpcs:", "grpc:")
                            .replaceAll("(?m)^.*ssl.*\n", "");
        }
    }

    record Broker(String client, String http) {}

    private final int port = FreePorts.take(1).get(0);
    private final ClientProcess process;

    /** @param config listens on ADDRESS */
    Proxy(Kind kind, String config, Path folder) throws IOException {
        requirePackages();
        Path home = Files.createTempDirectory(folder, "proxy");
        String text = config.replace("ADDRESS", address());
        String whole = kind == Kind.NGINX ? NGINX_MAIN.replace("SITE", text) : text;
        Path file = Files.writeString(home.resolve(kind.file), whole);
        String command = kind == Kind.NGINX ? "nginx -p " + home + " -c " : "haproxy -db -n 1024 -f ";
        process = new ClientProcess(
                "env LD_LIBRARY_PATH=$(echo %s/usr/lib/*-linux-*) %s/usr/sbin/%s%s"
                        .formatted(PACKAGES, PACKAGES, command, file),
                home.resolve("out"));
        Await.until(kind + " listens", ClientProcess.TIMEOUT, this::listens);
    }

    /** Skips the test if the packages are missing, except in CI. */
    static void requirePackages() {
        assumeTrue(Files.exists(PACKAGES) || System.getenv("CI") != null, "run scripts/test.sh --all as root first");
    }

    private boolean listens() {
        process.assertRunning();
        try {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    String log() {
        return process.errors();
    }

    @Override
    public void close() {
        process.close();
    }
}
