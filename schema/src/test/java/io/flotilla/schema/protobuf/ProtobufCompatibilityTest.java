package io.flotilla.schema.protobuf;

import static io.flotilla.schema.protobuf.ProtobufSchemaTest.parse;
import static io.flotilla.schema.protobuf.ProtobufSchemaTest.proto3;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaLimits;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtobufCompatibilityTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            int32 a = 1;                | int32 a = 1; string b = 2;
            int32 a = 1;                | uint64 renamed = 1;
            bool a = 1;                 | E a = 1;
            sint32 a = 1;               | sint64 a = 1;
            fixed32 a = 1;              | sfixed32 a = 1;
            string a = 1;               | repeated bytes a = 1;
            B a = 1;                    | repeated B a = 1;
            int32 a = 1;                | optional int32 a = 1;
            optional int32 a = 1;       | reserved 1;
            int32 a = 1;                | oneof o { int32 a = 1; string b = 2; }
            map<string, int32> a = 1;   | map<string, int64> renamed = 1;
            map<string, string> a = 1;  | reserved 1;
            oneof o { int32 a = 1; B b = 2; } | oneof renamed { int32 a = 1; B b = 2; }
            """)
    void compatibleBothWays(String one, String other) {
        assertThat(schema(one).checkReads(schema(other))).isEmpty();
        assertThat(schema(other).checkReads(schema(one))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            int32 a = 1;              | string a = 1;              | A.a: field 1 is int32 in the reader, and string
            int32 a = 1;              | sint32 a = 1;              | reserve the number
            float a = 1;              | fixed32 a = 1;             | A.a
            float a = 1;              | double a = 1;              | A.a
            B a = 1;                  | A a = 1;                   | is B in the reader, and A in the writer
            bytes a = 1;              | B a = 1;                   | A.a
            int32 a = 1;              | repeated int32 a = 1;      | repeated only in the writer
            map<string, B> a = 1;     | map<string, int32> a = 1;  | A.a.value
            int32 a = 1;              | message Inner {}           | A.Inner: the reader lacks this message
            oneof o { B a = 1; }      | oneof o { B a = 1; B b = 2; } | A.b: the reader lacks this member of oneof o
            oneof o { B a = 1; B b = 2; } | B a = 1; B b = 2;      | A.b: the writer can set it together with a
            oneof o { B a = 1; B b = 2; } | oneof o { B a = 1; } B b = 2; | A.b: the writer can set it together
            """)
    void incompatible(String reader, String writer, String error) {
        assertThat(schema(reader).checkReads(schema(writer)))
                .singleElement()
                .asString()
                .contains(error);
    }

    @Test
    void readerMayHaveMoreMessagesAndMoreMembersOfAOneof() {
        assertThat(schema("oneof o { B a = 1; B b = 2; } message Inner {}").checkReads(schema("oneof o { B a = 1; }")))
                .isEmpty();
    }

    @Test
    void requiredFieldIsNeitherAddedNorRemoved() {
        ParsedSchema required = parse("message A { required int32 a = 1; }");
        ParsedSchema optional = parse("message A { optional int32 a = 1; }");
        ParsedSchema absent = parse("message A {}");

        assertThat(required.checkReads(absent)).singleElement().asString().contains("the reader requires");
        assertThat(required.checkReads(optional)).hasSize(1);
        assertThat(absent.checkReads(required)).singleElement().asString().contains("the writer requires");
        assertThat(optional.checkReads(required)).isEmpty();
    }

    @Test
    void packageIsKept() {
        assertThat(proto3("package a; message A {}").checkReads(proto3("package b; message A {}")))
                .extracting(Incompatibility::path)
                .containsExactly("package");
    }

    @Test
    void followsRecursiveTypesIntoReferences() {
        assertThat(orderWithCustomer("string").checkReads(orderWithCustomer("int32")))
                .extracting(Incompatibility::path)
                .containsExactly("Order.customer.name");
    }

    @Test
    void reportsALimitedNumberOfDifferences() {
        String fields =
                IntStream.range(1, 100).mapToObj(i -> "T f" + i + "=" + i + ";").collect(Collectors.joining());
        assertThat(schema(fields.replace("T", "B")).checkReads(schema(fields.replace("T", "E"))))
                .hasSize(SchemaLimits.INCOMPATIBILITIES_MAX);
    }

    private static ParsedSchema orderWithCustomer(String nameType) {
        ParsedSchema customer = proto3("message Customer { Customer parent = 1; " + nameType + " name = 2; }");
        return proto3("import 'c.proto'; message Order { Customer customer = 1; }", new Reference("c.proto", customer));
    }

    private static ParsedSchema schema(String fields) {
        return proto3("message A { " + fields + " } message B {} enum E { ZERO = 0; }");
    }
}
