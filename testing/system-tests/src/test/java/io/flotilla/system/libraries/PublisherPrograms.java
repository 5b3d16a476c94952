package io.flotilla.system.libraries;

import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.system.support.StubClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Runs a test's programs, which have the constants SERVERS and TOPIC, and reads what they have stored. */
final class PublisherPrograms implements BeforeEachCallback, AfterEachCallback {
    final String topic = UUID.randomUUID().toString();

    private final Supplier<String> broker;
    private final List<ClientProcess> running = new ArrayList<>();
    private String servers;
    private Path folder;

    PublisherPrograms(Supplier<String> broker) {
        this.broker = broker;
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        Interpreter.requireAll();
        folder = Files.createTempDirectory("programs");
        Files.createSymbolicLink(
                Files.createDirectory(folder.resolve("node_modules")).resolve("flotilla-client"),
                Repository.ROOT.resolve("sdk/node"));
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        running.forEach(ClientProcess::close);
        if (folder != null) {
            Shell.run(Map.of(), "rm -r '" + folder + "'");
        }
    }

    Path folder() {
        return folder;
    }

    /** Later programs connect there instead of to the broker. */
    void connectTo(String address) {
        servers = address;
    }

    ClientProcess start(Interpreter interpreter, String python, String node) throws IOException {
        String source = source(interpreter, interpreter == Interpreter.NODE ? node : python);
        return run("env PYTHONUNBUFFERED=1 " + interpreter.program(folder, source));
    }

    String source(Interpreter interpreter, String body) {
        String prelude = interpreter == Interpreter.NODE
                ? "import { connect } from 'flotilla-client';\nconst [SERVERS, TOPIC] = ['%s', '%s'];\n"
                : "import asyncio, contextlib, functools, signal, sys, flotilla\nSERVERS, TOPIC = '%s', '%s'\n";
        return prelude.formatted(Objects.requireNonNullElseGet(servers, broker), topic) + body;
    }

    ClientProcess run(String command) throws IOException {
        var program = new ClientProcess(command, Files.createTempFile(folder, "program", ".out"));
        running.add(program);
        return program;
    }

    boolean hasRecords() {
        return !read(ReadRequest.newBuilder().setMaxRecords(1)).isEmpty();
    }

    List<ConsumedRecord> records() {
        return read(ReadRequest.newBuilder());
    }

    List<String> values() {
        return records().stream()
                .map(record -> record.getValue().toStringUtf8())
                .toList();
    }

    private List<ConsumedRecord> read(ReadRequest.Builder request) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (var client = new StubClient(broker.get())) {
            client.streams()
                    .read(request.setTopic(topic).setStopAtEnd(true).build())
                    .forEachRemaining(response -> records.addAll(response.getRecordsList()));
        }
        return records;
    }
}
