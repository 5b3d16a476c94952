<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="io.flotilla.server.EscapingEncoder">
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} - %msg%n%ex{0}</pattern>
    </encoder>
  </appender>
  <!-- Tools log only warnings by default; FLOTILLA_LOG_LEVEL=INFO shows the client's activity. -->
  <logger name="io.flotilla" level="${FLOTILLA_LOG_LEVEL:-WARN}"/>
  <root level="ERROR">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
