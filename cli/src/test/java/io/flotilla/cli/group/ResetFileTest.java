package io.flotilla.cli.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.TopicPartition;
import io.flotilla.server.input.InputFileException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ResetFileTest {
    private static final TopicPartition ORDERS_0 = new TopicPartition("orders", 0);
    private static final TopicPartition ORDERS_1 = new TopicPartition("orders", 1);

    @TempDir
    Path folder;

    @Test
    void singleGroupExportAppliesToAnyGroup() throws Exception {
        Map<TopicPartition, Long> offsets = Map.of(ORDERS_0, 5L, ORDERS_1, 7L);
        Path file = exported(Map.of("billing", offsets));

        assertThat(Files.readString(file)).contains("orders,0,5");
        assertThat(OffsetsCsv.read(file).offsets("shipping")).isEqualTo(offsets);
    }

    @Test
    void multiGroupExportAppliesToEachGroupSeparately() throws Exception {
        Path file = exported(new TreeMap<>(Map.of("billing", Map.of(ORDERS_0, 5L), "shipping", Map.of(ORDERS_0, 6L))));

        assertThat(OffsetsCsv.read(file).offsets("shipping")).containsExactly(Map.entry(ORDERS_0, 6L));
        assertThatThrownBy(() -> OffsetsCsv.read(file).offsets("audit"))
                .hasMessageContaining("no partitions for group 'audit'");
    }

    @Test
    void fieldsMayBeQuotedAsKafkaDoes() throws Exception {
        Path file = Files.writeString(folder.resolve("quoted"), "\"orders\", 1 ,7\n\n");

        assertThat(OffsetsCsv.read(file).offsets("billing")).containsExactly(Map.entry(ORDERS_1, 7L));
    }

    @Test
    void anyExportedGroupIdIsReadBack() throws Exception {
        Map<TopicPartition, Long> offsets = Map.of(ORDERS_0, 5L);
        var groups = Map.of("a,b", offsets, "#c", offsets, "d;e;f", offsets, "\"g", offsets);
        OffsetsCsv file = OffsetsCsv.read(exported(groups));

        for (String group : groups.keySet()) {
            assertThat(file.offsets(group)).isEqualTo(offsets);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topic,partition,offset\norders,1,7",
                "sep=;\r\norders;1;7;\r\n;;;\r\n",
                "orders\t1.0\t7.0\r",
                "# 订单\n \"orders\" , \"1\",7",
                "Offsets,,\n\nOffset ,Note,Partition,Topic\n7,\"a,\nb\",1,orders",
                "Group ID,TOPIC,PARTITION,NEW-OFFSET\nbilling,orders,1,7\naudit,orders,0,9"
            })
    void spreadsheetExportsGiveTheSameOffsets(String text) throws Exception {
        Path file = Files.writeString(folder.resolve("export"), text, Charset.forName("GBK"));

        assertThat(OffsetsCsv.read(file).offsets("billing")).containsExactly(Map.entry(ORDERS_1, 7L));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "orders,0",
                "orders,x,1",
                "orders,-1,1",
                "orders,0,1.5",
                "a,b,c,d,e",
                "orders;0;1.000",
                "orders,0,1\n\n  \n# note\norders,1,1,234",
                "orders,0,1\norders,1,5,note",
                "topic,partition,offset\norders,1,1,234",
                "orders,0,1\n\"orders,1,1",
                "topic,partition,offset,new-offset",
                "orders,0,1\norders,0,2"
            })
    void invalidOrAmbiguousRowIsRejectedWithItsLineNumber(String text) throws Exception {
        Path file = Files.writeString(folder.resolve("bad"), text);

        assertThatThrownBy(() -> OffsetsCsv.read(file).offsets("billing"))
                .isInstanceOf(InputFileException.class)
                .hasMessageContaining(file + ": line " + text.lines().count());
    }

    private Path exported(Map<String, Map<TopicPartition, Long>> offsets) throws IOException {
        StringWriter text = new StringWriter();
        new ResetFile(offsets).print(new PrintWriter(text));
        return Files.writeString(folder.resolve("exported"), text.toString());
    }
}
