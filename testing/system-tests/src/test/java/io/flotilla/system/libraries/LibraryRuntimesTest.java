package io.flotilla.system.libraries;

import static io.flotilla.system.libraries.Interpreter.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The libraries where programs run: with signals, exits, forks, gevent and bundlers. */
@Tag("process")
class LibraryRuntimesTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1);

    @RegisterExtension
    final PublisherPrograms programs = new PublisherPrograms(() -> CLUSTER.address(1));

    private final String topic = programs.topic;

    @ParameterizedTest
    @EnumSource
    void sigtermHandlerThatClosesDuringASendLoopStoresEverything(Interpreter interpreter) throws Exception {
        createTopic();
        ClientProcess program = programs.start(interpreter, """
                sent = 0
                def on_signal(*_):
                    client.close()
                    print(sent)
                    sys.exit(0)
                signal.signal(signal.SIGTERM, on_signal)
                client = flotilla.connect(SERVERS, buffer_bytes=1 << 20)
                print("sending")
                while True:
                    client.send(TOPIC, str(sent))
                    sent += 1
                """, """
                let sent = 0, closing;
                const client = await connect(SERVERS, { bufferBytes: 1 << 20 });
                process.on("SIGTERM", () => (closing = client.close().then(() => console.log(sent))));
                console.log("sending");
                while (!closing) await client.send(TOPIC, String(sent++));
                """);
        Await.until("it has stored a record", ClientProcess.TIMEOUT, () -> programs.hasRecords());

        program.terminate();

        // Python's handler may have interrupted a call that had buffered its record.
        int sent = Integer.parseInt(program.finish().get(1));
        List<String> values = programs.values();
        assertThat(values.size()).isBetween(sent, sent + 1);
        assertThat(values).isEqualTo(numbers(values.size()));
    }

    @ParameterizedTest
    @EnumSource
    void exitAfterFailedSendsFailsAndCountsThem(Interpreter interpreter) throws Exception {
        ClientProcess program = programs.start(interpreter, """
                import atexit
                atexit.register(print, "other handlers run")
                client = flotilla.connect(SERVERS)
                for _ in range(3):
                    client.send(TOPIC, "")
                """, """
                process.on("exit", () => console.log("other handlers run"));
                const client = await connect(SERVERS);
                for (let count = 0; count < 3; count++) await client.send(TOPIC, "");
                """);

        assertThat(program.awaitExit()).as(program::toString).isEqualTo(interpreter == NODE ? 1 : 120);
        assertThat(program.errors()).containsPattern("3 records have failed.* does not exist");
        assertThat(program.output()).containsExactly("other handlers run");
    }

    @ParameterizedTest
    @EnumSource
    void exitThatCannotFlushFailsAndCountsTheBuffer(Interpreter interpreter) throws Exception {
        createTopic();
        ClientProcess program = programs.start(interpreter, """
                tokens = ["unused"]
                client = flotilla.connect(SERVERS, token=lambda: tokens[0], tls=False)
                tokens.clear()
                for _ in range(1000):
                    client.send(TOPIC, "")
                signal.signal(signal.SIGALRM, lambda *_: sys.exit(0))
                signal.setitimer(signal.ITIMER_REAL, 0.5)
                client.close()
                """, """
                const client = await connect(SERVERS);
                for (let count = 0; count < 1000; count++) await client.send(TOPIC, "");
                process.exit(0);
                """);

        assertThat(program.awaitExit()).as(program::toString).isEqualTo(interpreter == NODE ? 1 : 120);
        assertThat(program.errors()).containsPattern("flotilla: \\w+: 1000 records");
    }

    @ParameterizedTest
    @EnumSource
    void laterFailuresAreLoggedAndPassedToTheCallback(Interpreter interpreter) throws Exception {
        createTopic();
        ClientProcess program = programs.start(interpreter, """
                def on_error(error, record):
                    client.send(TOPIC, f"{error.reason} {record.topic} {record.text} {record.headers['h'].decode()}")
                client = flotilla.connect(SERVERS, on_error=on_error, buffer_bytes=1)
                for name in "first", "second":
                    client.send(name, "value", headers={"h": "header"})
                with contextlib.suppress(flotilla.Error):
                    client.publish("awaited", "")
                with contextlib.suppress(flotilla.Error):
                    client.flush()
                sys.stdin.read()
                """, """
                const onError = (error, record) =>
                  client.send(TOPIC, `${error.reason} ${record.topic} ${record.text} ${record.headers.h}`);
                const client = await connect(SERVERS, { onError });
                for (const name of ["first", "second"]) {
                  await client.send(name, "value", { headers: { h: "header" } });
                }
                await client.publish("awaited", "").catch(() => {});
                await client.flush().catch(() => {});
                await process.stdin.toArray();
                """);
        for (String name : List.of("first", "second")) {
            Await.untilNoneMissing(
                    ClientProcess.TIMEOUT,
                    () -> program.errors().contains("Failed to publish to " + name) ? "" : program.toString());
        }

        program.finish();
        assertThat(programs.values())
                .containsExactlyInAnyOrder(
                        "UNKNOWN_TOPIC_OR_PARTITION first value header",
                        "UNKNOWN_TOPIC_OR_PARTITION second value header");
    }

    @ParameterizedTest
    @EnumSource
    void callbackGetsTheRecordsThatCloseGivesUp(Interpreter interpreter) throws Exception {
        ClientProcess program = programs.start(interpreter, """
                async def on_error(error, record):
                    print(record.text)
                async def main():
                    tokens = ["unused"]
                    client = await flotilla.aio.connect(SERVERS, token=lambda: tokens[0], tls=False, on_error=on_error)
                    tokens.clear()
                    for number in range(100):
                        await client.send(TOPIC, str(number))
                    with contextlib.suppress(flotilla.Error):
                        await client.close(0)
                asyncio.run(main())
                """, """
                let token = "unused";
                const onError = (error, record) => console.log(record.text);
                const client = await connect(SERVERS, { token: () => token, tls: false, onError });
                token = undefined;
                for (let number = 0; number < 100; number++) await client.send(TOPIC, String(number));
                await client.close(0).catch(() => process.exit(0));
                """);

        assertThat(program.finish()).isEqualTo(numbers(100));
    }

    @ParameterizedTest
    @EnumSource
    void headersMayBePairsAndOtherListsAreRefused(Interpreter interpreter) throws Exception {
        createTopic();
        ClientProcess program = programs.start(interpreter, """
                client = flotilla.connect(SERVERS)
                client.publish(TOPIC, "", headers=[("a", "1"), ("b", b"2"), ["a", "3"]])
                for headers in ["ab", "cd"], [{"key": "a", "value": "1"}], [("a", "1", "2")], [(None, "1")], "ab":
                    try:
                        client.publish(TOPIC, "", headers=headers)
                    except TypeError as error:
                        print(error)
                """, """
                const client = await connect(SERVERS);
                await client.publish(TOPIC, "", { headers: [["a", "1"], ["b", Buffer.from("2")], ["a", "3"]] });
                const wrong = [["ab", "cd"], [{ key: "a", value: "1" }], [["a", "1", "2"]], [[null, "1"]], "ab"];
                for (const headers of wrong) {
                  await client.publish(TOPIC, "", { headers }).catch((error) => console.log(error.message));
                }
                """);

        assertThat(program.finish()).hasSize(5).allMatch(message -> message.contains(" pairs, but "));
        assertThat(programs.records())
                .flatMap(ConsumedRecord::getHeadersList)
                .map(header -> header.getKey() + "=" + header.getValue().toStringUtf8())
                .containsExactly("a=1", "b=2", "a=3");
    }

    @ParameterizedTest
    @CsvSource({
        "DEBIAN_PYTHON, sync", "CONDA_PYTHON, sync",
        "DEBIAN_PYTHON, gevent", "CONDA_PYTHON, gevent"
    })
    void gunicornWorkersConnectAfterAPreloadThatHasUsedAClient(Interpreter interpreter, String worker)
            throws Exception {
        Files.writeString(programs.folder().resolve("app.py"), programs.source(interpreter, """
                preloaded = flotilla.connect(SERVERS)
                preloaded.create_topic(TOPIC)
                preloaded.send(TOPIC, "preloaded")
                @functools.cache
                def client():
                    return flotilla.connect(SERVERS)
                def app(environment, respond):
                    client().send(TOPIC, "request")
                    next(iter(client().consume(TOPIC, group=TOPIC)))
                    respond("200 OK", [])
                    return []
                """));
        String address = "127.0.0.1:" + FreePorts.takeConsecutive(1);
        ClientProcess server =
                programs.run("env PYTHONPATH=sdk/python:%s %s -m gunicorn --preload -w 2 -t 90 -k %s -b %s app:app"
                        .formatted(programs.folder(), interpreter.command, worker, address));
        Await.untilNoneMissing(
                ClientProcess.TIMEOUT, () -> server.errors().contains("Booting worker") ? "" : server.toString());

        var request = HttpRequest.newBuilder(URI.create("http://" + address)).timeout(ClientProcess.TIMEOUT);
        var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        for (int count = 0; count < 3; count++) {
            var response = http.send(request.build(), HttpResponse.BodyHandlers.discarding());
            assertThat(response.statusCode()).as(server::toString).isEqualTo(200);
        }
        server.terminate();

        server.finish();
        assertThat(programs.values()).containsExactly("preloaded", "request", "request", "request");
    }

    @ParameterizedTest
    @EnumSource(names = {"DEBIAN_PYTHON", "CONDA_PYTHON"})
    void greenletsThatWaitForTheBrokerHoldUpNoOthers(Interpreter interpreter) throws Exception {
        createTopic();
        Path program = Files.writeString(
                programs.folder().resolve("greenlets.py"),
                "import gevent.monkey\ngevent.monkey.patch_all()\n" + programs.source(interpreter, """
                client = flotilla.connect(SERVERS)
                def read():
                    return next(record for record in client.read(TOPIC, follow=True) if record.text == "49")
                def consume():
                    return next(record for record in client.consume(TOPIC, group=TOPIC) if record.text == "49")
                readers = [gevent.spawn(loop) for loop in [consume] + [read] * 30]
                for number in range(50):
                    client.publish(TOPIC, str(number))
                gevent.joinall(readers, raise_error=True)
                client.send(TOPIC, "50")
                """));

        programs.run(interpreter.command + " " + program).finish();

        assertThat(programs.values()).isEqualTo(numbers(51));
    }

    @ParameterizedTest
    @ValueSource(strings = {"import", "require"})
    void nodeProgramRunsAsItIsAndAsABundleOfEitherFormat(String loader) throws Exception {
        createTopic();
        boolean imports = loader.equals("import");
        String source = """
                %s
                connect("%s").then(async (client) => {
                  await client.publish("%3$s", "stored");
                  await client.publish("missing", "").catch((error) => console.log(error instanceof FlotillaError));
                  await client.keys.put("%3$s", "9007199254740992");
                  console.log(String(await client.keys.add("%3$s")), typeof globalThis.require);
                });
                """.formatted(
                        imports
                                ? "import { connect, FlotillaError } from 'flotilla-client';"
                                : "const { connect, FlotillaError } = require('flotilla-client');",
                        CLUSTER.address(1),
                        topic);
        Path file = Files.writeString(programs.folder().resolve(imports ? "app.mjs" : "app.cjs"), source);
        Path esm = bundle(file, "esm", "bundle.mjs");
        Path cjs = bundle(file, "cjs", "bundle.cjs");
        List<String> expected = List.of("true", "9007199254740993 undefined");

        assertThat(programs.run("node " + file).finish()).isEqualTo(expected);
        Files.delete(programs.folder().resolve("node_modules/flotilla-client"));
        assertThat(programs.run("node " + esm).finish()).isEqualTo(expected);
        assertThat(programs.run("node " + cjs).finish()).isEqualTo(expected);
        assertThat(programs.values()).hasSize(3);
    }

    private void createTopic() {
        CLUSTER.createTopic(new NewTopic(topic, 1, 1));
    }

    private Path bundle(Path source, String format, String name) throws Exception {
        Path bundle = programs.folder().resolve(name);
        Shell.Run run = Shell.run(
                Map.of(),
                "%s %s --bundle --minify --platform=node --log-level=warning --format=%s --outfile=%s"
                        .formatted(
                                Repository.ROOT.resolve("sdk/node/node_modules/.bin/esbuild"), source, format, bundle));
        assertThat(run).isEqualTo(new Shell.Run(0, ""));
        return bundle;
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(String::valueOf).toList();
    }
}
