package io.flotilla.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.model.disk.DescriptorExhaustion;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Errno;
import io.flotilla.model.wire.ConnectionRefusal;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node recognizes the operating system's errors in a JVM whose language is not English. */
@Tag("system")
class TranslatedErrorsTest {
    private static final Path CATALOG = Path.of("/usr/share/locale/zh_CN/LC_MESSAGES/libc.mo");

    @Test
    void errorsAreRecognizedInChinese(@TempDir Path directory) throws Exception {
        assumeTrue(Files.exists(CATALOG) || System.getenv("CI") != null, "libc-l10n is not installed");
        // glibc selects the catalog by the locale's name, so the locale need not be compiled.
        Files.createSymbolicLink(directory.resolve("zh_CN.UTF-8"), Path.of("/usr/lib/locale/C.utf8"));
        Path output = directory.resolve("output");
        var builder = new ProcessBuilder(
                "prlimit",
                "--nofile=2048",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx512m",
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName(),
                directory.toString());
        builder.environment().keySet().removeIf(name -> name.startsWith("LC_") || name.equals("LANGUAGE"));
        builder.environment().putAll(Map.of("LANG", "zh_CN.UTF-8", "LOCPATH", directory.toString()));

        Process process = builder.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
        } finally {
            process.destroyForcibly();
        }

        assertThat(Files.readAllLines(output))
                .contains(
                        "full disk: true",
                        "quota: true",
                        "refused: true",
                        "refused with epoll: true",
                        "timed out: false",
                        "no descriptors: true",
                        "directory: false");
    }

    /** Provokes real errors after a node has run, and prints how each is classified. */
    static final class Application {
        public static void main(String[] arguments) throws IOException {
            FlotillaCluster.inProcess().start().close();
            Path directory = Path.of(arguments[0]);

            Files.createSymbolicLink(directory.resolve("full"), Path.of("/dev/full"));
            print(
                    "full disk",
                    () -> FileDisk.at(directory).open("full").append(ByteBuffer.allocate(1)),
                    failure -> ((DiskException) failure).isFull());
            try (Socket notListening = new Socket()) {
                notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                print(
                        "refused",
                        () -> SocketChannel.open(notListening.getLocalSocketAddress()),
                        ConnectionRefusal::caused);
                print("refused with epoll", () -> connectWithEpoll(notListening), ConnectionRefusal::caused);
            }
            System.out.println("quota: " + Errno.EDQUOT.matches(new IOException("超出磁盘限额")));
            System.out.println("timed out: " + ConnectionRefusal.caused(new ConnectException("连接超时")));
            print("directory", () -> Files.readString(directory), DescriptorExhaustion::caused);
            print("no descriptors", () -> exhaustDescriptors(directory), DescriptorExhaustion::caused);
        }

        private static void connectWithEpoll(Socket target) {
            var group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
            try {
                var channel = new EpollSocketChannel();
                group.register(channel).syncUninterruptibly();
                channel.connect(target.getLocalSocketAddress()).syncUninterruptibly();
            } finally {
                group.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
            }
        }

        private static void exhaustDescriptors(Path directory) throws IOException {
            List<FileChannel> open = new ArrayList<>();
            try {
                while (true) {
                    open.add(FileChannel.open(directory));
                }
            } finally {
                for (FileChannel channel : open) {
                    channel.close();
                }
            }
        }

        private static void print(String name, ThrowingCallable action, Predicate<Throwable> recognized) {
            Throwable failure = catchThrowable(action);
            assertThat(failure.getMessage()).containsPattern("\\p{IsHan}");
            System.out.println(name + ": " + recognized.test(failure));
        }
    }
}
