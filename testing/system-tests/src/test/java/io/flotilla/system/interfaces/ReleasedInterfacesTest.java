package io.flotilla.system.interfaces;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.TextFormat;
import io.flotilla.system.support.Repository;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("unit")
class ReleasedInterfacesTest {
    private static final Path LISTS = Repository.ROOT.resolve(ReleasedInterfaces.LISTS);
    private static final String SCHEMA = """
            name: 'a.proto' package: 'p' options { java_package: 'j' }
            message_type {
              name: 'M' oneof_decl { name: 'o' } reserved_range { start: 6 end: 7 }
              field { name: 'f' number: 1 type: TYPE_INT32 json_name: 'g' }
              enum_type { name: 'E' value { name: 'V' number: 0 } }
            }
            service { name: 'S' method { name: 'Call' input_type: 'In' output_type: 'Out' } }
            """;

    private static Map<String, List<String>> build;

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    @TempDir
    Path folder;

    @BeforeAll
    static void listInterfaces() throws IOException {
        build = new Interfaces(Repository.ROOT).byKind();
    }

    @Test
    void thisBuildKeepsEveryReleasedInterface() throws IOException {
        assertThat(check(build, LISTS, false)).as("%s", output).isTrue();
        assertThat(LISTS.toFile().list()).hasSameSizeAs(build.keySet());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            schemas  | flotilla.v1.MirrorSettings.copy_acls = 5 optional bool json=copyAcls
            java     | client.Producer has void flush()
            java     | testkit.FlotillaCluster has int killLeader(String, int)
            java     | model.record.RecordHeader has String key()
            python   | flotilla.Client.publish takes timestamp_ms
            python   | flotilla.Client.work takes handler at 1
            python   | flotilla.Client.close has a default for timeout
            python   | flotilla.Job.text
            python   | flotilla.Error.maybe_applied
            python   | flotilla.aio.Keys.update
            node     | FlotillaError.maybeApplied
            node     | ConnectOptions.bufferBytes is optional
            node     | Keys.update takes ifRevisions
            node     | Job.attempt
            kafka    | Fetch v4
            commands | flotilla backup restore
            commands | flotilla topics --partitions VALUE
            commands | rewritten for console-consumer: --whitelist
            scripts  | kafka/kafka-topics.sh
            scripts  | start-cluster.sh --secure
            scripts  | stop-cluster.sh --hosts
            configs  | server log.dirs
            configs  | topic retention.ms
            configs  | producer linger.ms
            metrics  | flotilla_mirror_lag_seconds gauge
            metrics  | jmx UnderReplicatedPartitions
            routes   | GET /v1/topics
            routes   | GET /health/ready
            chart    | persistence.size
            """)
    void aRemovedEntryFailsTheCheck(String kind, String entry) throws IOException {
        List<String> rest = new ArrayList<>(build.get(kind));
        assertThat(rest.removeIf(entry::equals)).isTrue();

        assertThat(check(Map.of(kind, rest), LISTS, false)).isFalse();
        assertThat(output.toString(UTF_8).lines()).contains(kind + ": removed or changed: " + entry);
    }

    @Test
    void recordingAddsEntriesAndNeverDropsOne() throws IOException {
        Path list = Files.write(folder.resolve("chart.txt"), List.of("old"));

        assertThat(check(Map.of("chart", List.of("new")), folder, true)).isFalse();
        assertThat(check(Map.of("chart", List.of("old", "new")), folder, false)).isTrue();
        assertThat(list).hasContent("old");

        assertThat(check(Map.of("chart", List.of("old", "new")), folder, true)).isTrue();
        assertThat(list).hasContent("new\nold");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            false | interface A {}                      | interface A { void m(); }
            false | interface A {}                      | interface A extends Runnable {}
            false | interface A { default void m() {} } | interface A { void m(); }
            false | interface A { void m(); }           | interface A {}
            false | interface A { void m(); }           | interface A { void m() throws Exception; }
            false | interface A { Class<Long> m(); }    | interface A { Class<Byte> m(); }
            false | interface A { void m(int... i); }   | interface A { void m(int[] i); }
            false | interface A extends Cloneable {}    | interface A {}
            false | abstract class A {}                 | abstract class A { protected abstract void m(); }
            false | class A {}                          | final class A {}
            false | class A {}                          | abstract class A {}
            false | class A { public void m() {} }      | class A { public final void m() {} }
            false | class A { public void m() {} }      | class A { protected void m() {} }
            false | class A { public int f; }           | class A { public static int f; }
            false | class A { public int f; }           | class A { public final int f = 0; }
            false | record A(int a) {}                  | record A(int a, int b) {}
            false | enum A { X, Y }                     | enum A { X }
            true  | enum A { X }                        | enum A { X, Y }
            true  | interface A { void m(); }           | interface A { default void m() {} default void n() {} }
            true  | final class A {}                    | class A { public void m() {} }
            """)
    void aJavaTypeMustKeepItsCallersAndSubtypesWorking(boolean compatible, String before, String after)
            throws Exception {
        List<String> breaks = ReleasedInterfaces.breaks(javaType(before), javaType(after));

        assertThat(breaks.isEmpty()).as("%s", breaks).isEqualTo(compatible);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            false | a.proto    | b.proto
            false | 'j'        | 'k'
            false | 'f'        | 'h'
            false | 'g'        | 'h'
            false | number: 1  | number: 2
            false | number: 1  | number: 1 label: LABEL_REPEATED
            false | number: 1  | number: 1 proto3_optional: true
            false | number: 1  | number: 1 oneof_index: 0
            false | TYPE_INT32 | TYPE_INT64
            false | 6 end: 7   | 7 end: 8
            false | 'V'        | 'W'
            false | 'In'       | 'Other'
            false | 'Out'      | 'Out' server_streaming: true
            true  | number: 1  | number: 1 options { deprecated: true }
            true  | 'M'        | 'M' field { name: 'n' number: 2 type: TYPE_BOOL }
            """)
    void aSchemaMustKeepItsEncodingsAndGeneratedCode(boolean compatible, String before, String after)
            throws IOException {
        List<String> breaks = ReleasedInterfaces.breaks(schema(SCHEMA), schema(SCHEMA.replace(before, after)));

        assertThat(breaks.isEmpty()).as("%s", breaks).isEqualTo(compatible);
    }

    private boolean check(Map<String, List<String>> interfaces, Path lists, boolean record) throws IOException {
        return ReleasedInterfaces.check(interfaces, lists, record, new PrintStream(output, true, UTF_8));
    }

    private List<String> javaType(String source) throws Exception {
        Path file = Files.writeString(folder.resolve("A.java"), "public " + source);
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", folder.toString(), file.toString()))
                .isZero();
        try (var loader = new URLClassLoader(new URL[] {folder.toUri().toURL()}, null)) {
            return JavaApi.describe(loader.loadClass("A"));
        }
    }

    private static List<String> schema(String text) throws IOException {
        return Schemas.describe(TextFormat.parse(text, FileDescriptorProto.class));
    }
}
