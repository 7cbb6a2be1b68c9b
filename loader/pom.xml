<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.queencell</groupId>
    <artifactId>queen-cell</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>loader</artifactId>
  <name>Queen Cell: load generator</name>

  <properties>
    <main.class>dev.queencell.loader.LoaderMain</main.class>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>client</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>http</artifactId>
    </dependency>
    <dependency>
      <!-- For its readers of cell.env and of the kernel's files. -->
      <groupId>dev.queencell</groupId>
      <artifactId>cell</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>org.hdrhistogram</groupId>
      <artifactId>HdrHistogram</artifactId>
    </dependency>
    <dependency>
      <groupId>org.roaringbitmap</groupId>
      <artifactId>RoaringBitmap</artifactId>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <configuration>
          <artifactSet>
            <!-- The loader starts no PostgreSQL; its tests do. -->
            <excludes>
              <exclude>io.zonky.test.postgres</exclude>
              <exclude>org.postgresql</exclude>
              <exclude>org.checkerframework</exclude>
              <exclude>org.tukaani</exclude>
              <exclude>*:commons-*</exclude>
            </excludes>
          </artifactSet>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>com.networknt</groupId>
          <artifactId>json-schema-validator</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <!-- Test scope keeps the HTTP server that the tests run against out of the loader's jar. -->
          <groupId>io.javalin</groupId>
          <artifactId>javalin</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.github.luben</groupId>
          <artifactId>zstd-jni</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>dev.queencell</groupId>
          <artifactId>broker</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>dev.queencell</groupId>
          <artifactId>test-support</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
