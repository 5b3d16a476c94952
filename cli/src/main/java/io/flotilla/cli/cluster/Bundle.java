package io.flotilla.cli.cluster;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.server.BuildInfo;
import io.flotilla.server.diagnostics.Redaction;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** A zip archive of bounded size that lists what it lacks. Closing an unfinished one deletes it. One thread. */
final class Bundle implements AutoCloseable {
    /** Before compression. */
    static final int BYTES_MAX = 64 << 20;

    private static final ObjectMapper JSON = new ObjectMapper()
            .enable(SerializationFeature.INDENT_OUTPUT)
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            .registerModule(new SimpleModule().addSerializer(String.class, new JsonSerializer<String>() {
                @Override
                public void serialize(String value, JsonGenerator json, SerializerProvider unused) throws IOException {
                    json.writeString(Redaction.of(value));
                }
            }));

    private final Path file;
    private final ZipOutputStream zip;
    private final int bytesMax;
    private final List<String> missing = new ArrayList<>();
    private int bytes;
    private boolean finished;

    Bundle(Path file, int bytesMax) throws IOException {
        this.file = file;
        this.bytesMax = bytesMax;
        this.zip = new ZipOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW));
    }

    /** A request that fails costs only its own file. */
    void addJson(String name, Supplier<?> request) throws IOException {
        try {
            add(name, JSON.writeValueAsBytes(request.get()));
        } catch (FlotillaException e) {
            omit(name, ErrorMessages.describe(e));
        }
    }

    void addFolder(String folder, Map<String, String> files) throws IOException {
        for (Map.Entry<String, String> text : files.entrySet()) {
            // The names come from a broker, and must not lead out of the folder when the archive is unpacked.
            add(
                    folder + "/" + text.getKey().replaceAll("[^\\w.-]|\\.\\.", "_"),
                    text.getValue().getBytes(StandardCharsets.UTF_8));
        }
    }

    private void add(String name, byte[] content) throws IOException {
        if (content.length > bytesMax - bytes) {
            omit(name, "its " + content.length + " bytes would exceed the limit of " + bytesMax);
        } else {
            bytes += content.length;
            write(name, content);
        }
    }

    void omit(String name, String reason) {
        missing.add(name + ": " + reason);
    }

    /** Returns what the archive lacks. */
    List<String> finish() throws IOException {
        var readme = new StringBuilder("Written by 'flotilla cluster health --bundle', version " + BuildInfo.describe()
                + ".\nIt has no records, passwords, keys or logs.\n");
        missing.forEach(line -> readme.append("Missing: ").append(line).append('\n'));
        write("README.txt", readme.toString().getBytes(StandardCharsets.UTF_8));
        zip.close();
        finished = true;
        return List.copyOf(missing);
    }

    private void write(String name, byte[] content) throws IOException {
        zip.putNextEntry(new ZipEntry(name));
        zip.write(content);
    }

    @Override
    public void close() throws IOException {
        if (!finished) {
            try (zip) {
                Files.delete(file);
            }
        }
    }
}
