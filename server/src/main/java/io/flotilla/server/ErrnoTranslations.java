package io.flotilla.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.model.error.Errno;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out how the C library words each {@link Errno} in this process. It provokes the errors that do no harm, and
 * looks up the others in glibc's message catalog. The launcher cannot select English instead, because the test kit runs
 * in its user's JVM.
 */
final class ErrnoTranslations {
    private static final Logger LOG = LoggerFactory.getLogger(ErrnoTranslations.class);

    /** The second is Ubuntu's. */
    private static final List<Path> CATALOG_ROOTS =
            List.of(Path.of("/usr/share/locale"), Path.of("/usr/share/locale-langpack"));

    private static final Path FULL_DEVICE = Path.of("/dev/full");
    private static final int CONNECT_TIMEOUT_MS = 1_000;
    private static final int CATALOG_MAGIC = 0x950412de;
    private static final Pattern CHARSET = Pattern.compile("charset=([\\w-]+)");

    private ErrnoTranslations() {}

    /** Call it at startup: once the descriptors have run out, no catalog can be read. */
    static synchronized void load() {
        List<String> languages = Stream.of("LANGUAGE", "LC_ALL", "LC_MESSAGES", "LANG")
                .flatMap(
                        name -> Stream.of(System.getenv().getOrDefault(name, "").split(":", -1)))
                .filter(locale -> !locale.matches("|(C|POSIX|en)([_.].*)?"))
                .flatMap(locale -> Stream.of(locale.replaceFirst("[.@].*", ""), locale.replaceFirst("[_.@].*", "")))
                .distinct()
                .toList();
        if (languages.isEmpty()) {
            return;
        }
        provokeFullDisk();
        provokeRefusal();
        for (Path root : CATALOG_ROOTS) {
            for (String language : languages) {
                try {
                    readCatalog(Files.readAllBytes(root.resolve(language).resolve("LC_MESSAGES/libc.mo")));
                } catch (IOException | IndexOutOfBoundsException | IllegalArgumentException e) {
                    LOG.debug("{} has no usable message catalog for {}", root, language, e);
                }
            }
        }
    }

    private static void provokeFullDisk() {
        try (FileChannel device = FileChannel.open(FULL_DEVICE, StandardOpenOption.WRITE)) {
            device.write(ByteBuffer.allocate(1));
        } catch (FileSystemException | ClosedChannelException e) {
            LOG.debug("Cannot open {}", FULL_DEVICE, e);
        } catch (IOException full) {
            Errno.ENOSPC.addTranslation(String.valueOf(full.getMessage()));
        }
    }

    private static void provokeRefusal() {
        try (Socket notListening = new Socket(Proxy.NO_PROXY);
                Socket client = new Socket(Proxy.NO_PROXY)) {
            notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            client.connect(notListening.getLocalSocketAddress(), CONNECT_TIMEOUT_MS);
        } catch (ConnectException refused) {
            Errno.ECONNREFUSED.addTranslation(String.valueOf(refused.getMessage()));
        } catch (IOException e) {
            LOG.debug("Cannot connect over loopback", e);
        }
    }

    /** GNU gettext's MO format: a table of keys and one of translations, whose first names the character set. */
    private static void readCatalog(byte[] bytes) {
        ByteBuffer catalog = ByteBuffer.wrap(bytes);
        catalog.order(catalog.getInt(0) == CATALOG_MAGIC ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN);
        int count = catalog.getInt(8);
        int keys = catalog.getInt(12);
        int translations = catalog.getInt(16);
        Matcher declared = CHARSET.matcher(entry(catalog, translations, 0, UTF_8));
        Charset charset = declared.find() ? Charset.forName(declared.group(1)) : UTF_8;
        for (int i = 0; i < count; i++) {
            String key = entry(catalog, keys, i, UTF_8);
            for (Errno errno : Errno.values()) {
                if (errno.glibcText().equals(key)) {
                    errno.addTranslation(entry(catalog, translations, i, charset));
                }
            }
        }
    }

    /** A table's row is a length and a position. */
    private static String entry(ByteBuffer catalog, int table, int index, Charset charset) {
        int row = table + 2 * Integer.BYTES * index;
        return charset.decode(catalog.slice(catalog.getInt(row + Integer.BYTES), catalog.getInt(row)))
                .toString();
    }
}
