package io.flotilla.chaos.history;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.chaos.history.Mop.SendOutcome;
import io.flotilla.chaos.history.Op.Act;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Encodes an operation as a line of JSON. Micro-operations are arrays: {@code ["send",key,value]} with an unknown
 * outcome, {@code ["send",key,value,offset]} acknowledged, {@code ["send",key,value,"not_applied"]},
 * {@code ["read",key,offset,value]}, {@code ["position",key,offset]}, {@code ["leader",key,node,epoch]},
 * {@code ["node",n]}, {@code ["digest",key,node,start,end,sha256]}, optionally followed by an error,
 * {@code ["expectation",replicas,kills,partitionLeaderChanges,controllerChanges]}, optionally followed by
 * {@code faults,maxPartitionLeaderChanges,maxControllerChanges,[rules]},
 * {@code ["fault",name,[nodes],detail,survivable]}, {@code ["client",workload]}, {@code ["failure",message]},
 * {@code ["ack",key,type,[offsets]]}, {@code ["state_epoch",key,epoch]}, {@code ["setting",name,value]},
 * {@code ["host_load",cores,hundredths]}, {@code ["kv",method,request,response,notApplied,startNanos,endNanos]}.
 */
final class OpLines {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final JsonFactory FACTORY = JSON.getFactory();
    private static final String NOT_APPLIED = lower(SendOutcome.NOT_APPLIED);

    private OpLines() {}

    static String line(Op op) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            json.writeStartObject();
            json.writeNumberField("idx", op.idx());
            json.writeNumberField("process", op.process());
            json.writeStringField("type", lower(op.type()));
            json.writeStringField("f", lower(op.f()));
            json.writeArrayFieldStart("mops");
            for (Mop mop : op.mops()) {
                write(json, mop);
            }
            json.writeEndArray();
            json.writeNumberField("tNanos", op.tNanos());
            json.writeEndObject();
        }
        return text.toString();
    }

    private static void write(JsonGenerator json, Mop mop) throws IOException {
        if (mop instanceof Mop.Send send) {
            switch (send.outcome()) {
                case ACKED -> array(json, "send", send.key(), send.value(), send.offset());
                case NOT_APPLIED -> array(json, "send", send.key(), send.value(), NOT_APPLIED);
                case UNKNOWN -> array(json, "send", send.key(), send.value());
            }
        } else if (mop instanceof Mop.Read read) {
            array(json, "read", read.key(), read.offset(), read.value());
        } else if (mop instanceof Mop.Position position) {
            array(json, "position", position.key(), position.offset());
        } else if (mop instanceof Mop.Ack ack) {
            array(json, "ack", ack.key(), lower(ack.type()), ack.offsets());
        } else if (mop instanceof Mop.StateEpoch state) {
            array(json, "state_epoch", state.key(), state.epoch());
        } else if (mop instanceof Mop.KvCall call) {
            array(
                    json,
                    "kv",
                    call.method(),
                    call.request(),
                    call.response(),
                    call.notApplied(),
                    call.startNanos(),
                    call.endNanos());
        } else if (mop instanceof Mop.Leader leader) {
            array(json, "leader", leader.key(), leader.node(), leader.epoch());
        } else if (mop instanceof Mop.Node node) {
            array(json, "node", node.node());
        } else if (mop instanceof Mop.Digest digest) {
            write(json, digest);
        } else if (mop instanceof Mop.Expectation required) {
            array(
                    json,
                    "expectation",
                    required.replicas(),
                    required.kills(),
                    required.partitionLeaderChanges(),
                    required.controllerChanges(),
                    required.faults(),
                    required.maxPartitionLeaderChanges(),
                    required.maxControllerChanges(),
                    required.rules().stream().sorted().map(OpLines::lower).toList());
        } else if (mop instanceof Mop.Fault fault) {
            array(json, "fault", fault.name(), fault.nodes(), fault.detail(), fault.survivable());
        } else if (mop instanceof Mop.Client client) {
            array(json, "client", client.workload());
        } else if (mop instanceof Mop.Failure failure) {
            array(json, "failure", failure.message());
        } else if (mop instanceof Mop.Setting setting) {
            array(json, "setting", setting.name(), setting.value());
        } else if (mop instanceof Mop.HostLoad load) {
            array(json, "host_load", load.cores(), load.hundredths());
        }
    }

    private static void write(JsonGenerator json, Mop.Digest digest) throws IOException {
        List<Object> elements = new ArrayList<>(
                List.of("digest", digest.key(), digest.node(), digest.start(), digest.end(), digest.sha256()));
        if (!digest.isRead()) {
            elements.add(digest.error());
        }
        array(json, elements.toArray());
    }

    private static void array(JsonGenerator json, Object... elements) throws IOException {
        json.writeStartArray();
        for (Object element : elements) {
            if (element instanceof Number number) {
                json.writeNumber(number.longValue());
            } else if (element instanceof Boolean flag) {
                json.writeBoolean(flag);
            } else if (element instanceof List<?> list) {
                array(json, list.toArray());
            } else {
                json.writeString(element.toString());
            }
        }
        json.writeEndArray();
    }

    /** @throws IllegalArgumentException if the line is malformed */
    static Op parse(String line) {
        try {
            JsonNode json = JSON.readTree(line);
            List<Mop> mops = new ArrayList<>();
            for (JsonNode mop : json.required("mops")) {
                mops.add(mop(mop));
            }
            return new Op(
                    json.required("idx").asLong(),
                    json.required("process").asInt(),
                    OpType.valueOf(upper(json.required("type"))),
                    Act.valueOf(upper(json.required("f"))),
                    mops,
                    json.required("tNanos").asLong());
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("not JSON: " + e.getOriginalMessage(), e);
        }
    }

    private static Mop mop(JsonNode mop) {
        String kind = mop.required(0).asText();
        return switch (kind) {
            case "send" -> send(mop);
            case "read" -> new Mop.Read(key(mop), number(mop, 2), number(mop, 3));
            case "position" -> new Mop.Position(key(mop), number(mop, 2));
            case "ack" -> ack(mop);
            case "state_epoch" -> new Mop.StateEpoch(key(mop), number(mop, 2));
            case "kv" ->
                new Mop.KvCall(
                        key(mop),
                        mop.required(2).asText(),
                        mop.required(3).asText(),
                        mop.required(4).asBoolean(),
                        number(mop, 5),
                        number(mop, 6));
            case "leader" -> new Mop.Leader(key(mop), (int) number(mop, 2), number(mop, 3));
            case "node" -> new Mop.Node((int) number(mop, 1));
            case "digest" ->
                new Mop.Digest(
                        key(mop),
                        (int) number(mop, 2),
                        number(mop, 3),
                        number(mop, 4),
                        mop.required(5).asText(),
                        mop.size() == 6 ? "" : mop.required(6).asText());
            case "expectation" -> expectation(mop);
            case "fault" -> fault(mop);
            case "client" -> new Mop.Client(Workload.valueOf(upper(mop.required(1))));
            case "failure" -> new Mop.Failure(mop.required(1).asText());
            case "setting" -> new Mop.Setting(key(mop), mop.required(2).asText());
            case "host_load" -> new Mop.HostLoad((int) number(mop, 1), (int) number(mop, 2));
            default -> throw new IllegalArgumentException("unknown part of an operation: " + mop);
        };
    }

    private static Mop expectation(JsonNode mop) {
        int replicas = (int) number(mop, 1);
        int kills = (int) number(mop, 2);
        int leaderChanges = (int) number(mop, 3);
        int controllerChanges = (int) number(mop, 4);
        if (mop.size() == 5) {
            return new Mop.Expectation(replicas, kills, leaderChanges, controllerChanges);
        }
        Set<Mop.Rule> rules = EnumSet.noneOf(Mop.Rule.class);
        mop.required(8).forEach(rule -> rules.add(Mop.Rule.valueOf(upper(rule))));
        return new Mop.Expectation(
                replicas,
                kills,
                leaderChanges,
                controllerChanges,
                (int) number(mop, 5),
                (int) number(mop, 6),
                (int) number(mop, 7),
                rules);
    }

    private static Mop ack(JsonNode mop) {
        List<Long> offsets = new ArrayList<>();
        for (int i = 0; i < mop.required(3).size(); i++) {
            offsets.add(number(mop.get(3), i));
        }
        return new Mop.Ack(key(mop), Mop.AckType.valueOf(upper(mop.required(2))), offsets);
    }

    private static Mop fault(JsonNode mop) {
        List<Integer> nodes = new ArrayList<>();
        mop.required(2).forEach(node -> nodes.add(node.asInt()));
        return new Mop.Fault(
                mop.required(1).asText(),
                nodes,
                mop.required(3).asText(),
                mop.required(4).asBoolean());
    }

    private static Mop send(JsonNode mop) {
        long value = number(mop, 2);
        if (mop.size() == 3) {
            return Mop.Send.unknown(key(mop), value);
        }
        return mop.get(3).isNumber()
                ? Mop.Send.acked(key(mop), value, number(mop, 3))
                : new Mop.Send(key(mop), value, SendOutcome.valueOf(upper(mop.get(3))), -1);
    }

    private static String key(JsonNode mop) {
        // Interned, because many records share few keys.
        return mop.required(1).asText().intern();
    }

    private static long number(JsonNode mop, int at) {
        JsonNode element = mop.required(at);
        if (!element.isIntegralNumber()) {
            throw new IllegalArgumentException("element " + at + " of " + mop + " is not an integer");
        }
        return element.longValue();
    }

    private static String lower(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private static String upper(JsonNode text) {
        return text.asText().toUpperCase(Locale.ROOT);
    }
}
