{{range 4}}{{template "gpu-node" printf "extra-%d" .}}{{end}}
