package io.flotilla.server.http.api;

import static io.flotilla.server.http.HttpException.quote;

import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.DescribeSubjectRequest;
import io.flotilla.proto.v1.SubjectMode;
import io.flotilla.proto.v1.SubjectSettings;
import io.flotilla.server.http.RegistryException;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The routes under /config and /mode, each of which has one setting of a subject or of the registry. */
enum RegistrySetting {
    COMPATIBILITY(
            "compatibility level",
            "compatibility",
            "compatibilityLevel",
            "BACKWARD",
            Stream.of(Compatibility.values()).map(level -> level.name().replace("COMPATIBILITY_", ""))),
    MODE(
            "mode",
            "mode",
            "mode",
            "READWRITE",
            Stream.of(SubjectMode.values()).map(mode -> mode.name().replace("SUBJECT_MODE_", "")));

    private final String noun;
    private final String requestField;
    private final String responseField;
    private final String byDefault;

    /** By their numbers in the protobuf enum, less one. */
    @SuppressWarnings("ImmutableEnumChecker") // Stream.toList is unmodifiable
    private final List<String> names;

    RegistrySetting(String noun, String requestField, String responseField, String byDefault, Stream<String> names) {
        this.noun = noun;
        this.requestField = requestField;
        this.responseField = responseField;
        this.byDefault = byDefault;
        this.names = names.filter(name -> !name.equals("UNSPECIFIED") && !name.equals("UNRECOGNIZED"))
                .toList();
    }

    void get(RegistryCall call) {
        boolean inherit = call.flag("defaultToGlobal") || call.subject().isEmpty();
        var request = DescribeSubjectRequest.newBuilder().setSubject(call.subject());
        call.api()
                .then(
                        call.schemas().describe(request.build(), call.caller()),
                        response -> respond(
                                call,
                                inherit
                                        ? response.getEffective()
                                        : response.getSubject().getSettings(),
                                this == MODE
                                        ? RegistryException.NO_SUBJECT_MODE
                                        : RegistryException.NO_SUBJECT_COMPATIBILITY));
    }

    void put(RegistryCall call) {
        var request =
                ConfigureSubjectRequest.newBuilder().setSubject(call.subject()).setForce(call.flag("force"));
        call.withBody(
                "{\"" + requestField + "\":\"" + byDefault + "\"}",
                body -> {
                    String name = this == MODE ? body.mode() : body.compatibility();
                    // Only a serializer's own setting changes how it counts, so a request for this one changes nothing.
                    if (this == MODE || !name.isEmpty() || !body.normalize()) {
                        set(request, numberOf(name));
                    }
                    return call.schemas()
                            .configure(request.build(), call.caller())
                            .thenApply(response -> name.toUpperCase(Locale.ROOT));
                },
                name -> call.respond(json -> {
                    if (name.isEmpty()) {
                        json.writeBooleanField("normalize", true);
                    } else {
                        json.writeStringField(requestField, name);
                    }
                }));
    }

    /** Responds with the value that it removed. */
    void delete(RegistryCall call) {
        var request = set(ConfigureSubjectRequest.newBuilder().setSubject(call.subject()), 0);
        call.api()
                .then(
                        call.schemas().configure(request.build(), call.caller()),
                        response -> respond(call, response.getPrevious(), RegistryException.SUBJECT_NOT_FOUND));
    }

    private int numberOf(String name) {
        int index = names.indexOf(name.toUpperCase(Locale.ROOT));
        if (index < 0) {
            throw new RegistryException(
                    this == MODE ? RegistryException.INVALID_MODE : RegistryException.INVALID_COMPATIBILITY,
                    "Invalid " + noun + " " + quote(name) + "; set the field " + requestField + " to one of "
                            + String.join(", ", names));
        }
        return index + 1;
    }

    private ConfigureSubjectRequest.Builder set(ConfigureSubjectRequest.Builder request, int number) {
        return this == MODE ? request.setModeValue(number) : request.setCompatibilityValue(number);
    }

    private void respond(RegistryCall call, SubjectSettings settings, int codeIfUnset) {
        int number = this == MODE ? settings.getModeValue() : settings.getCompatibilityValue();
        if (number == 0 && !call.subject().isEmpty()) {
            throw new RegistryException(
                    codeIfUnset,
                    "Subject " + quote(call.subject()) + " has no " + noun
                            + " of its own; GET with ?defaultToGlobal=true shows the one that applies");
        }
        call.respond(json -> json.writeStringField(responseField, number == 0 ? byDefault : names.get(number - 1)));
    }
}
