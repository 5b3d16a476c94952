package io.flotilla.schema.protobuf;

import static io.flotilla.schema.protobuf.ProtobufConversionTest.assertRefused;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.TimestampProto;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaFormat;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class ProtobufSchemaTest {
    /** Ids are derived from the canonical form: never update these files. The descriptors were written by protoc. */
    @ParameterizedTest
    @ValueSource(strings = {"proto2", "proto3"})
    void everySpellingHasTheGoldenCanonicalForm(String name) throws IOException {
        String golden = resource(name + ".canonical");
        String text = resource(name + ".proto");
        for (String spelling :
                List.of(text, "\uFEFF" + text.replace("\n", "\r\n"), resource(name + ".base64"), golden)) {
            ParsedSchema schema = parse(spelling);
            assertThat(schema.canonicalForm()).asString(UTF_8).isEqualTo(golden);
            assertThat(parse(schema.text()).canonicalForm()).asString(UTF_8).isEqualTo(golden);
            assertThat(parse(schema.serialized()).canonicalForm())
                    .asString(UTF_8)
                    .isEqualTo(golden);
        }
    }

    @Test
    void serializedIsProtocsDescriptor() throws IOException {
        FileDescriptorProto protoc = descriptor(resource("proto2.base64"));
        assertThat(descriptor(parse(resource("proto2.proto")).serialized()))
                .isEqualTo(protoc.toBuilder().setName("default").build());
    }

    @ParameterizedTest
    @ValueSource(strings = {"proto3.proto", "proto3.base64"})
    void mapEntriesKeepTheirPlacesAmongNestedMessages(String name) throws IOException {
        FileDescriptorProto file =
                descriptor(parse(parse(resource(name)).text()).serialized());
        assertThat(file.getMessageType(0).getNestedTypeList())
                .extracting(DescriptorProto::getName)
                .containsExactly("Line", "LinesBySkuEntry", "Note", "StatesEntry");
        assertThat(file.getDependencyList()).contains("google/type/money.proto", "confluent/meta.proto");
    }

    @Test
    void textKeepsItsComments() {
        assertThat(parse("message A {} // why").text()).isEqualTo("message A {} // why");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "message A { map<string, .p.A.B> m = 1 [json_name = 'm']; message B {} }",
                "message A { map<string, A.B> m = 1; message B {}; };",
                """
                message A {
                  repeated MEntry m = 1;
                  message MEntry { option map_entry = true; string key = 1; B value = 2; }
                  message B {}
                }"""
            })
    void spellingsOfAMapAreEqual(String messages) {
        assertThat(proto3("package p;" + messages).canonicalForm())
                .isEqualTo(proto3("package p; message A { map<string, B> m = 1; message B {} }")
                        .canonicalForm());
    }

    @Test
    void aMapBeforeANestedMessageChangesItsIndexAndSoTheSchema() {
        ParsedSchema before = proto3("message A { map<int32, int32> m = 1; message B {} message C {} }");
        ParsedSchema after = proto3("message A { message B {} message C {} map<int32, int32> m = 1; }");
        ByteBuffer record = ByteBuffer.wrap(before.encode("{}", "B"));

        assertThat(after.messageName(record)).isEqualTo("A.C");
        assertThat(after.canonicalForm()).isNotEqualTo(before.canonicalForm());
    }

    @Test
    void entriesInAnotherOrderThanTheirFieldsShiftNoIndex() {
        String entry = "message %sEntry { option map_entry = true; int32 key = 1; int32 value = 2; }";
        ParsedSchema schema = proto3("message A { repeated MEntry m = 1; repeated NEntry n = 2;" + entry.formatted("N")
                + "message B {}" + entry.formatted("M") + "}");
        ByteBuffer record = ByteBuffer.wrap(schema.encode("{}", "B"));

        assertThat(parse(schema.serialized()).messageName(record)).isEqualTo("A.B");
        assertThat(parse(new String(schema.canonicalForm(), UTF_8)).messageName(record))
                .isEqualTo("A.B");
        assertRefused(() -> proto3("message A {" + entry.formatted("M") + "message B {} }"), "one map field");
    }

    @Test
    void anUnambiguousTextKeepsOrDropsTheIndexesOfEntriesAtEveryDepth() {
        String map = "map<int32, int32> %s = %d;";
        String inner = "message C { " + map.formatted("m", 1) + " message D {} }";
        var schema = (ProtobufSchema) proto3("message A { " + map.formatted("m", 1) + " message B {} "
                + map.formatted("n", 2) + inner + map.formatted("o", 3) + " }");

        var counting = (ProtobufSchema) parse(schema.unambiguousText(true));
        var skipping = (ProtobufSchema) parse(schema.unambiguousText(false));

        assertThat(schema.hidesMapEntries()).isTrue();
        assertThat(counting.canonicalForm()).isEqualTo(schema.canonicalForm());
        assertThat(counting.hidesMapEntries()).isFalse();
        assertThat(counting.encode("{}", "D")).containsExactly(6, 0, 6, 2);
        assertThat(skipping.hasAmbiguousIndexes()).isFalse();
        assertThat(skipping.encode("{}", "D")).containsExactly(6, 0, 2, 0);
    }

    @Test
    void orderOfMessagesMatters() {
        assertThat(proto3("message A {} message B {}").canonicalForm())
                .isNotEqualTo(proto3("message B {} message A {}").canonicalForm());
    }

    @Test
    void importsReferencesAlsoThroughAPublicImport() {
        ParsedSchema id = proto3("package base; message Id { int32 n = 1; }");
        ParsedSchema all = proto3("import public 'id.proto';", new Reference("id.proto", id));
        Reference reference = new Reference("x/all.proto", all);
        ParsedSchema schema = proto3("import 'x/all.proto'; message A { base.Id id = 1; }", reference);

        byte[] record = parse(schema.serialized(), reference).encode("{\"id\":{\"n\":1}}", "");

        assertThat(schema.decode(ByteBuffer.wrap(record), 100)).asString().isEqualTo("{\"id\":{\"n\":1}}");
    }

    @Test
    void standardImportsMayAlsoBeReferences() {
        String text = "import 'google/protobuf/timestamp.proto'; message A { google.protobuf.Timestamp at = 1; }";
        ParsedSchema timestamp = parse(base64(TimestampProto.getDescriptor().toProto()));
        ParsedSchema schema = proto3(text, new Reference("google/protobuf/timestamp.proto", timestamp));

        assertThat(schema.canonicalForm()).isEqualTo(proto3(text).canonicalForm());
        assertThat(schema.encode("{\"at\":\"1970-01-01T00:00:01Z\"}", ""))
                .asHexString()
                .isEqualTo("000A020801");
        assertThat(parse(base64(DescriptorProtos.getDescriptor().toProto())).text())
                .contains("message FileOptions {");
    }

    @Test
    void confluentsOptionsNeedNoImport() {
        String message = "message A { confluent.type.Decimal price = 1 [(confluent.field_meta).doc = 'net']; }";
        String decimal = "import 'confluent/type/decimal.proto';";
        assertThat(proto3(decimal + message).canonicalForm())
                .isEqualTo(proto3("import 'confluent/meta.proto';" + decimal + message)
                        .canonicalForm());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            message A { int32 a = 1 }                        | line 1:
            message A { B b = 1; }                           | A.b: "B" is not defined
            message A { int32 a = 1; int32 b = 1; }          | A.b: Field number 1 has already been used
            message A { int32 a = 19000; }                   | A.a: number 19000 is not allowed
            message A { int32 a = 2; reserved 1 to 3; }      | A.a: its name or its number 2 is reserved
            message A { reserved 3 to 1; }                   | A: invalid range
            message A { required int32 a = 1; }              | required
            message A { map<float, int32> m = 1; }           | a map needs a key
            message A { int32 a = 1 [(mine) = 1]; }          | A.a: option (mine) is unknown
            message A { int32 a = 1 [deprecated = 'yes']; }  | A.a: invalid option deprecated
            enum E { A = 1; }                                | E: the first value of an enum must be 0
            enum E { A = 0; B = 0; }                         | set option allow_alias
            import 'other.proto';                            | import "other.proto" is not found; register that file
            message A { google.type.PostalAddress a = 1; }   | "google.type.PostalAddress" is not defined
            message A {} /* open                             | line 1: the comment has no end
            message Ä {}                                     | unexpected character 'Ä'
            """)
    void invalidSchemaIsRefused(String text, String error) {
        assertRefused(() -> proto3(text), error);
    }

    @Test
    void editionsAndGroupsAreRefusedByName() {
        assertRefused(() -> parse("// new\nedition = \"2023\";"), "editions are not supported");
        String edition =
                base64(FileDescriptorProto.newBuilder().setSyntax("editions").build());
        assertRefused(() -> parse(edition), "editions are not supported");
        assertRefused(() -> parse("message A { optional group G = 1 {} }"), "groups are not supported");
        assertRefused(() -> parse("garbage"), "neither valid .proto text nor a valid descriptor");
    }

    @Test
    void textBeyondALimitIsRefused() {
        assertRefused(() -> proto3("message A {".repeat(1_000) + "}".repeat(1_000)), "limit of 100");
        assertRefused(() -> proto3("message A { " + "map<int32,".repeat(50_000)), "limit of 100");
        assertRefused(() -> proto3("option (a) = " + "{a ".repeat(50_000)), "limit of 100");
        assertRefused(() -> proto3("option (a)" + ".(a)".repeat(40_000) + " = 1;"), "option a");
        assertRefused(() -> proto3(";".repeat(200_000)), "limit of 20000 declarations");
        assertRefused(() -> proto3("message A { reserved " + "1,".repeat(500_000) + "1; }"), "20000 declarations");
        assertRefused(() -> proto3("option (a) = {" + "b:1 ".repeat(200_000)), "200000 tokens");
        assertRefused(() -> proto3("message " + "A".repeat(5_000) + " {}"), "limit of 500 characters");
        String longName = "message " + "A".repeat(100) + " {";
        assertRefused(() -> proto3(longName.repeat(50) + "}".repeat(50)), "limit of 500 characters");
        String fields = repeat(15_000, i -> "A f" + i + "=" + i + ";");
        assertRefused(() -> proto3("package " + "p".repeat(490) + "; message A {" + fields + "}"), "full type names");
    }

    @Test
    void descriptorBeyondALimitIsRefused() {
        DescriptorProto deep = DescriptorProto.getDefaultInstance();
        for (int i = 0; i < 200; i++) {
            deep = DescriptorProto.newBuilder().setName("A").addNestedType(deep).build();
        }
        String nested =
                base64(FileDescriptorProto.newBuilder().addMessageType(deep).build());
        assertRefused(() -> parse(nested), "limit of 100");
        assertRefused(() -> parse("IgAiACIA".repeat(130_000)), "bytes of memory");
    }

    @Test
    void emptyInstancesOfAWideMessageAreCharged() {
        String wide = "import 'google/protobuf/any.proto'; import 'google/protobuf/descriptor.proto';"
                + "message W { google.protobuf.Any any = 9001; repeated W w = 9002;"
                + repeat(9_000, i -> "optional bool f" + i + "=" + i + ";") + "}";
        String option = "extend google.protobuf.FileOptions { W o = 50000; } option (o) = {" + "w<>".repeat(30_000);
        String any = "{\"any\":{\"@type\":\"t/W\",\"w\":[" + "{},".repeat(20_000) + "{}]}}";

        assertRefused(() -> proto3(wide + option + "};"), "bytes of memory");
        assertRefused(() -> proto3(wide).encode(any, ""), "bytes of memory");
    }

    @Test
    void aMegabyteOfCommentsIsRead() {
        assertThat(proto3("//\n".repeat(340_000) + "message A {}").canonicalForm())
                .isEqualTo(proto3("message A {}").canonicalForm());
    }

    private static String repeat(int count, IntFunction<String> part) {
        return IntStream.rangeClosed(1, count).mapToObj(part).collect(Collectors.joining());
    }

    static ParsedSchema proto3(String text, Reference... references) {
        return parse("syntax = \"proto3\"; " + text, references);
    }

    static ParsedSchema parse(String text, Reference... references) {
        return Schemas.parse(SchemaFormat.PROTOBUF, text, List.of(references));
    }

    private static String base64(FileDescriptorProto file) {
        return Base64.getEncoder().encodeToString(file.toByteArray());
    }

    private static FileDescriptorProto descriptor(String base64) throws IOException {
        return FileDescriptorProto.parseFrom(Base64.getMimeDecoder().decode(base64));
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = requireNonNull(ProtobufSchemaTest.class.getResourceAsStream("/protobuf/" + name))) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }
}
