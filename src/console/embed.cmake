# cmake -DOUTPUT=<source> -DPATHS=<a,b> -DFILES=<a,b> -P embed.cmake
#
# Writes the source that defines embedded_assets(). It holds the hashes of the files, so that ccache sees their changes.
string(REPLACE "," ";" paths "${PATHS}")
string(REPLACE "," ";" files "${FILES}")
set(index 0)
foreach(path file IN ZIP_LISTS paths files)
  file(SHA1 "${file}" hash)
  set(symbol "moldau_console_asset_${index}")
  string(APPEND data
    "asm(\".pushsection .rodata\\n${symbol}:\\n.incbin \\\"${file}\\\"\\n${symbol}_end:\\n.popsection\");\n"
    "extern \"C\" const char ${symbol}[], ${symbol}_end[];\n")
  string(APPEND table "        {\"/${path}\", ${symbol}, ${symbol}_end, \"${hash}\"},\n")
  math(EXPR index "${index} + 1")
endforeach()
file(WRITE "${OUTPUT}" "#include \"asset_table.h\"

${data}
std::span<const moldau::console::Asset> moldau::console::embedded_assets() {
    static constexpr Asset assets[] = {
${table}    };
    return assets;
}
")
